package recoverymodel

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// A step has its own seed, so that it does much the same when other steps are removed.
type step struct {
	action *action
	seed   uint64
}

// A history is determined by its seed. Odd seeds run MariaDB.
type history struct {
	seed  uint64
	steps []step
}

// newHistory draws from only some of the actions, so that rare ones meet often.
func newHistory(seed uint64) history {
	random := rand.New(rand.NewPCG(seed, 0))
	var urn []*action
	for i, a := range actions {
		if *failovers {
			a.weight, a.share = failoverWeights[a.name], 100
		}
		if random.IntN(100) < a.share && !strings.Contains(*without, a.name) {
			urn = append(urn, slices.Repeat([]*action{&actions[i]}, a.weight)...)
		}
	}
	h := history{seed: seed}
	for range 4 + random.IntN(9) {
		h.steps = append(h.steps, step{urn[random.IntN(len(urn))], random.Uint64()})
	}
	return h
}

func (h history) String() string {
	var names []string
	for _, s := range h.steps {
		names = append(names, s.action.name)
	}
	return fmt.Sprintf("seed %d on %s (%s)", h.seed, h.flavor(), strings.Join(names, ", "))
}

func (h history) flavor() flavor.Flavor {
	return []flavor.Flavor{flavor.MySQL, flavor.MariaDB}[h.seed%2]
}

func (h history) run(host *host, trace *strings.Builder) *violation {
	return h.play(host, trace, func(w *world) {
		w.create()
		for _, s := range h.steps {
			w.take(s)
		}
	})
}

// play runs a script in an empty world, and then checks that it heals. It returns the first violation, or nil. trace may
// be nil. It must be called in a synctest bubble.
func (h history) play(host *host, trace *strings.Builder, script func(*world)) (found *violation) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case violation:
			found = &p
		default:
			panic(fmt.Sprintf("%s: %v", h, p))
		}
	}()
	// Histories share a clock. None may depend on the fraction of a second at which the last one ended.
	time.Sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour)))
	w := &world{
		host: host, ctx: context.Background(), random: rand.New(rand.NewPCG(h.seed, 1)), trace: trace,
		mariadb: h.flavor() == flavor.MariaDB, dialect: must(flavor.DialectOf(h.flavor())), start: time.Now(), bucket: storetest.NewMemory(),
	}
	w.link = &link{Store: w.bucket}
	script(w)
	w.random = rand.New(rand.NewPCG(h.seed, 2))
	w.checkHealing()
	w.production.checkReleased()
	w.checkLongTerm()
	return nil
}

func (w *world) create() {
	if w.chance(8) {
		w.key, w.keys = w.identity(0), 1
	}
	spec := clusterSpec{namespace: "shop", production: true, archiving: w.chance(85), instances: pick(w, 1, 2, 2, 3), data: &state{}}
	if *failovers && spec.instances == 1 {
		spec.instances = 3
	}
	c := w.newCluster(spec)
	w.production = c
	c.insert()
	if w.chance(85) {
		c.backUp(c.primary)
	}
	if w.chance(70) {
		w.observe()
	}
}

// take runs a step. The archiver does not always get a turn before the next one.
func (w *world) take(s step) {
	w.random = rand.New(rand.NewPCG(s.seed, 0))
	observed, patient, automatic, pause := w.chance(60), w.chance(60), w.chance(60), time.Duration(w.random.IntN(3000))*time.Millisecond
	running := w.production.running
	s.action.do(w, w.production)
	if running != nil && running == w.production.running {
		w.production.finishBackup()
	}
	time.Sleep(pause)
	if !observed {
		if w.chance(25) {
			w.checkSome(status{})
		}
		return
	}
	if patient {
		time.Sleep(time.Until(w.staleUntil))
	}
	w.checkSome(w.observe())
	if automatic {
		w.automaticBackup()
	}
}

// minimize removes the steps that a violation does not need.
func (h history) minimize(t *testing.T, host *host, c code) history {
	t.Helper()
	for i := range slices.Backward(h.steps) {
		shorter := history{h.seed, slices.Delete(slices.Clone(h.steps), i, i+1)}
		bubble(t, func() {
			if v := shorter.run(host, nil); v != nil && v.code == c {
				h = shorter
			}
		})
	}
	return h
}
