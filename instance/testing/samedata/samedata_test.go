package samedata

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/samedata/generate"
	"cnmsql.co/operator/instance/testing/samedata/judge"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/testing/tier"
)

var (
	firstSeed  = flag.Uint64("seed", 1, "the first seed")
	cases      = flag.Uint64("cases", 3, "the number of seeds")
	shrinks    = flag.Int("shrink", 3, "the number of failures to shrink")
	sourceRoot = flag.String("source-root", "", "the source's root filesystem, if it is not the target's")
)

// verdict is the result of one case on one path.
type verdict struct {
	err         error
	differences []judge.Difference
	warnings    []string
	// bySeries: the definitions and rows are equal, the target's series gives the same answers without a copy, and the
	// warning about that series names a cause of each difference.
	bySeries bool
}

func (v verdict) refused() bool { return errors.Is(v.err, errRefused) }

// symptom is empty if the case passes. Shrinking keeps it, so that it does not drift to another fault.
func (v verdict) symptom() string {
	switch {
	case v.err != nil && !v.refused():
		return fmt.Sprint("error ", sqlconn.Errno(v.err))
	case len(v.differences) > 0:
		return string(v.differences[0].Aspect)
	}
	return ""
}

func (v verdict) String() string {
	switch {
	case v.err != nil:
		return v.err.Error()
	case len(v.differences) == 0:
		return "equal"
	}
	text := fmt.Sprintf("%d differences, with the warnings %.300q", len(v.differences), v.warnings)
	if v.bySeries {
		text = "the series answers differently: " + text
	}
	for _, d := range v.differences[:min(len(v.differences), 2)] {
		text += "\n" + d.String()
	}
	return text
}

// run sends a case through some paths. It also returns what the source accepted of the case.
func (w *world) run(t *testing.T, c generate.Case, through ...path) (generate.Case, []verdict) {
	t.Helper()
	w.source.reset(t, c.Settings)
	c = w.source.build(t, c, generate.Data, generate.Access)
	w.source.do(t, "FLUSH LOCAL TABLES")
	load := w.source.workload(t, c)
	verdicts, seen := make([]verdict, len(through)), make([]judge.Observation, len(through))
	for i, p := range through {
		result, err := p.copy(w, t, c)
		if err == nil {
			seen[i], err = result.target.observe(t, load)
		}
		verdicts[i] = verdict{err: err, warnings: result.warnings}
	}
	source, err := w.source.observe(t, load)
	check(t, err)
	for i, p := range through {
		if verdicts[i].err == nil {
			verdicts[i].differences = p.compare(w.respell(t, source, seen[i]))
		}
	}
	if w.crossesSeries(t) {
		w.attribute(t, c, load, verdicts, source, seen)
	}
	return c, verdicts
}

func (w *world) respell(t *testing.T, source, target judge.Observation) (judge.Observation, judge.Observation) {
	switch {
	case w.from57:
		return judge.From57(source, target)
	case w.crossesSeries(t):
		return source.AcrossSeries(), target.AcrossSeries()
	}
	return source, target
}

// attribute sets verdict.bySeries. It builds the case on the target's series from its own statements, without any copy.
func (w *world) attribute(t *testing.T, c generate.Case, load judge.Workload, verdicts []verdict, source judge.Observation, seen []judge.Observation) {
	if w.from57 {
		c = c.WithoutChecks()
	}
	native := sync.OnceValue(func() judge.Observation {
		w.scratch.reset(t, c.Settings)
		w.scratch.build(t, c, generate.Data, generate.Access)
		o, err := w.scratch.observe(t, load)
		check(t, err)
		return o
	})
	for i, v := range verdicts {
		verdicts[i].bySeries = len(v.differences) > 0 && !slices.ContainsFunc(v.differences, func(d judge.Difference) bool {
			if d.Aspect == judge.Dump || d.Aspect == judge.Account {
				return true
			}
			if !announces(w.announced, d, slices.Concat(c.SQL(generate.Data), c.SQL(generate.Probe))) {
				t.Logf("no warning explains %s", d)
				return true
			}
			t.Logf("%s %.200q without a copy: %.240q", d.Aspect, d.Text, strings.Join(native()[d.Question], "\n"))
			return !judge.MadeOf(seen[i][d.Question], source[d.Question], native()[d.Question])
		})
	}
}

// compare allows the differences that the path documents.
func (p path) compare(source, target judge.Observation) []judge.Difference {
	source = source.Rewrite(judge.Dump, strings.NewReplacer(" PRESERVE ENABLE ", " PRESERVE "+p.enabledEvent+" ").Replace)
	target = target.Rewrite(judge.Dump, strings.NewReplacer(" DISABLE ON SLAVE ", " DISABLE ON REPLICA ").Replace)
	for _, o := range []judge.Observation{source, target} {
		maps.DeleteFunc(o, func(q judge.Question, _ []string) bool { return q.Aspect == judge.Account && !p.accounts })
	}
	return judge.Compare(source, target)
}

func (w *world) reproduction(t *testing.T, c generate.Case, p path, v verdict) string {
	t.Helper()
	small := generate.Shrink(c, func(smaller generate.Case) bool {
		_, got := w.run(t, smaller, p)
		return got[0].symptom() == v.symptom()
	})
	small, got := w.run(t, small, p)
	return fmt.Sprintf("%s%s", small, got[0])
}

func TestGeneratedCasesAreEqualOrRefused(t *testing.T) {
	tier.Slow(t)
	w, shrinksLeft := newWorld(t), *shrinks
	var drawn, accepted int
	tally := make([]struct{ equal, refused, failed, bySeries int }, len(paths))
	for seed := *firstSeed; seed < *firstSeed+*cases; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			whole := generate.New(seed, mysqltest.DialectAt(w.sourceRoot).IsMariaDB())
			c, verdicts := w.run(t, whole, paths...)
			drawn, accepted = drawn+len(whole.SQL(generate.Data)), accepted+len(c.SQL(generate.Data))
			for i, v := range verdicts {
				switch {
				case v.refused():
					tally[i].refused++
					t.Logf("%s: %s", paths[i].name, v)
				case v.symptom() == "":
					tally[i].equal++
				case v.bySeries:
					tally[i].bySeries++
					t.Logf("%s: %s", paths[i].name, v)
				default:
					tally[i].failed++
					first := !t.Failed()
					t.Errorf("SEED=%d, %s: %s", seed, paths[i].name, v)
					if first && shrinksLeft > 0 {
						shrinksLeft--
						t.Logf("reproduction:\n%s", w.reproduction(t, c, paths[i], v))
					}
				}
			}
		})
	}
	t.Logf("the source accepted %d of %d statements", accepted, drawn)
	for i, n := range tally {
		all := n.equal + n.bySeries + n.refused + n.failed
		t.Logf("%s: %d equal, %d with equal data but other answers of the new series, %d refused (%d%%), %d failed",
			paths[i].name, n.equal, n.bySeries, n.refused, 100*n.refused/max(all, 1), n.failed)
		if all > 2 && (n.refused > all/2 || accepted < drawn/2) {
			t.Errorf("%s: too little was copied to prove anything", paths[i].name)
		}
	}
}
