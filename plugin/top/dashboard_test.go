package top

import (
	"encoding/json"
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/mysql/activity"
)

var update = flag.Bool("update", false, "rewrite the golden files")

func counters(second, commits int64) activity.Counters {
	return activity.Counters{At: time.Unix(second, 0), Commits: commits, Connections: 20 + second, MaxConnections: 151, Running: 3}
}

// incident has a row lock on the primary, an applier behind a reader, and a hung replica.
func incident(then ...Event) Report {
	var m Model
	m.Apply(Topology{Namespace: "shop", Cluster: "db", Phase: "Ready", Primary: "db-1", Instances: []string{"db-1", "db-2", "db-3"}})
	for n := range int64(12) {
		m.Apply(Reading{Instance: "db-1", Sample: activity.Sample{
			Counters: counters(2*n, 50*n*n), Period: 2 * time.Second,
			Sessions: []activity.Session{
				{ID: 7, Kind: activity.Client, User: "app", Host: "web", Idle: true, Seconds: 90, Statement: "DELETE FROM t", Transaction: &activity.Transaction{Seconds: 95, RowsLocked: 4}},
				{ID: 8, Kind: activity.Client, User: "日本\x1b[2J", Seconds: 12, Statement: "UPDATE t\n  SET a = '\x1b]0;x\a\u202e\xff'"},
				{ID: 9, Kind: activity.Client, User: "app", Seconds: 3, Statement: "ALTER TABLE u ADD a INT"},
			},
			Waits:    []activity.Wait{{Waiter: 8, Blocker: 7, Lock: activity.RowLock}, {Waiter: 9, Blocker: 8, Lock: activity.MetadataLock, Object: "app.u"}},
			Finished: []activity.Digest{{Text: "SELECT * FROM `t`", Calls: 100, Microseconds: 3e6, RowsExamined: 5e6}},
		}})
		m.Apply(Reading{Instance: "db-2", Sample: activity.Sample{
			Counters: counters(2*n, 0),
			Sessions: []activity.Session{
				{ID: 30, Kind: activity.Client, User: "report", Seconds: 4000, Statement: "SELECT a /* x */ FROM t2 WHERE b IN (1, 'c', 2.5)"},
				{ID: 5, Kind: activity.Applier, Seconds: 44, State: "Waiting for table metadata lock"},
			},
			Waits: []activity.Wait{{Waiter: 5, Blocker: 30, Lock: activity.MetadataLock, Probable: true}},
		}})
		m.Apply(Reading{Instance: "db-2", Source: Metrics, LagSeconds: new(float64(4 * n))})
		m.Apply(Reading{Instance: "db-3", Problem: &Problem{NoAnswer, "no answer in 5s"}})
		m.Apply(Tick{})
	}
	for _, e := range then {
		m.Apply(e)
	}
	return m.Report()
}

func (s Screen) after(keys string, r Report) Screen {
	for key := range strings.FieldsSeq(keys) {
		s = s.Press(key, r)
	}
	return s
}

func TestOutputMatchesTheGoldenFiles(t *testing.T) {
	g, r, s := NewWithT(t), incident(), Screen{Width: 80, Height: 24}
	raw, err := json.MarshalIndent(r, "", "  ")
	g.Expect(err).NotTo(HaveOccurred())
	one := Topology{Namespace: "shop", Cluster: "db", Phase: "Ready", Primary: "db-1", Instances: []string{"db-2"}}
	for name, got := range map[string]string{
		"report.json":  string(raw),
		"overview.txt": s.Frame(r),
		"details.txt":  s.after("enter", r).Frame(r),
		"filtered.txt": s.after("i i tab p", r).Frame(incident(one)),
		"scrolled.txt": Screen{Width: 80, Height: 12, ASCII: true}.after("3 end", r).Frame(r),
		"once.txt":     Screen{Flags: "--context=west"}.Text(r),
		"forbidden.txt": s.Text(incident(one, Reading{Instance: "db-2", Problem: &Problem{Reason: Forbidden}},
			Reading{Instance: "db-2", Source: Metrics, Sample: activity.Sample{Counters: counters(131, 0)}})),
		"deadlock.txt": s.Text(incident(one, Reading{Instance: "db-2", Sample: activity.Sample{
			Counters: counters(99, 0), Sessions: []activity.Session{{ID: 1}, {ID: 2}, {ID: 3}},
			Waits: []activity.Wait{{Waiter: 1, Blocker: 2}, {Waiter: 2, Blocker: 1}, {Waiter: 3}},
		}})),
	} {
		if *update {
			g.Expect(os.WriteFile("testdata/"+name, []byte(got), 0o600)).To(Succeed())
		}
		want, err := os.ReadFile("testdata/" + name)
		g.Expect(string(want), err).To(Equal(got), name)
	}
}

func TestEveryFrameFitsAndHasNoControlCharacter(t *testing.T) {
	g := NewWithT(t)
	for _, r := range []Report{{}, incident()} {
		for _, size := range [][2]int{{1, 1}, {20, 5}, {60, 15}, {80, 24}, {300, 80}} {
			s := Screen{Width: size[0], Height: size[1]}
			for key := range strings.FieldsSeq("down enter x end 2 pgdown enter esc 3 end i up i i i 4 enter") {
				s = s.Press(key, r)
				lines := strings.Split(s.Frame(r), "\n")
				g.Expect(lines).To(HaveLen(s.Height))
				for _, line := range lines {
					if ansi.StringWidth(line) > s.Width || strings.ContainsAny(line, "\x1b\a\t\u202e") {
						t.Fatalf("%v after %s: %q", size, key, line)
					}
				}
			}
		}
	}
}

func TestNoKillIsSuggestedForACommitAnApplierOrTheOperator(t *testing.T) {
	for _, blocker := range []activity.Session{{ID: 1, Kind: activity.Client, Committing: true}, {ID: 1, Kind: activity.Applier}, {ID: 1, Kind: activity.Operator}} {
		r := Report{Instances: []Instance{{Sessions: []activity.Session{blocker}, Waits: []activity.Wait{{Waiter: 2, Blocker: 1}}}}}
		s := Screen{Width: 80, Height: 24}
		NewWithT(t).Expect(s.Frame(r) + s.Press("enter", r).Frame(r)).NotTo(ContainSubstring("KILL"))
	}
}

func TestARestartGivesNoRateAndAFailureLeavesNoSessions(t *testing.T) {
	g := NewWithT(t)
	g.Expect(incident(Reading{Instance: "db-1", Sample: activity.Sample{Counters: counters(30, 1)}}).Instances[0].CommitsPerSecond).To(BeNil())
	failed := incident(Reading{Instance: "db-1", Problem: &Problem{Reason: NoAnswer}}).Instances[0]
	g.Expect(failed).To(And(HaveField("Figures", BeZero()), HaveField("Sessions", BeEmpty()), HaveField("Statements", BeEmpty())))
}
