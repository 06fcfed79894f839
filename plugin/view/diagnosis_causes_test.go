package view

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/protocol"
)

// applies gives the first applier a statement, a transaction and a table.
func (s *scene) applies(statement string, rows int64, keyless bool) {
	a := &s.sample.Sessions[0]
	a.Statement, a.Transaction = statement, &activity.Transaction{Seconds: rows / 1000, RowsModified: rows, RowsLocked: rows}
	s.sample.Tables = map[int64][]activity.UsedTable{a.ID: {{Table: activity.Table{Database: "shop", Name: "log"}, Keyless: keyless}}}
}

// failsOver makes r the elected replica, whose receiver was stopped after it failed to connect.
func (s *scene) failsOver() {
	st := &s.cluster.Status
	st.PrimaryFailingSince = &metav1.MicroTime{}
	st.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, From: "p", To: "r", Generation: 1}
	s.channel.IORunning, s.channel.Connected, s.channel.IOErrno = false, false, 2003
	delete(s.Reports, "p")
}

func checkText(t *testing.T, text string, want, unwanted []string) {
	t.Helper()
	for _, part := range want {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in %q", part, text)
		}
	}
	for _, part := range unwanted {
		if strings.Contains(text, part) {
			t.Errorf("%q should not be in %q", part, text)
		}
	}
}

func TestTheLagNamesTheRealStatementOrTable(t *testing.T) {
	for name, c := range map[string]struct {
		change         func(*scene)
		want, unwanted []string
	}{
		"keyed update": {
			func(s *scene) { s.applies("", 30000, false) },
			[]string{"on shop.log for 30s", "rows changed so far: 30000", "not applied: 90"},
			[]string{"primary key"},
		},
		"keyless delete":      {func(s *scene) { s.applies("", 30000, true) }, []string{"shop.log has no primary key"}, nil},
		"small keyless scans": {func(s *scene) { s.applies("", 1, true) }, []string{"shop.log has no primary key"}, nil},
		"keyless inserts": {
			func(s *scene) { s.applies("", 30000, true); s.sample.Sessions[0].Transaction.RowsLocked = 0 }, []string{"shop.log"}, []string{"primary key"},
		},
		"DDL": {
			func(s *scene) {
				s.applies("SET STATEMENT a = 1 FOR ALTER TABLE log ADD c TEXT DEFAULT 'secret'", 30000, true)
			},
			[]string{"DDL for 30s", "ALTER TABLE log ADD c", "not applied: 90"},
			[]string{"primary key", "secret"},
		},
		"values of a row change": {
			func(s *scene) { s.applies("UPDATE log SET card = 4111, name = 'secret'", 30000, false) },
			[]string{"UPDATE log SET card = ?"},
			[]string{"4111", "secret"},
		},
		"values of a blocker": {
			func(s *scene) {
				s.waits(1, 7)
				s.sample.Sessions[2].User, s.sample.Sessions[2].Statement = "app", "SELECT * FROM log WHERE name = 'secret'"
			},
			[]string{"SELECT * FROM log"},
			[]string{"secret"},
		},
		"elected replica": {func(s *scene) { s.failsOver(); s.applies("", 30000, false) }, []string{"shop.log"}, []string{"2003"}},
		"elected replica without a measured lag": {
			func(s *scene) { s.failsOver(); s.Reports["r"].Heartbeat = nil; s.applies("", 1, false) }, []string{"shop.log"}, nil,
		},
		"switchover target that is barely late": {
			func(s *scene) {
				s.cluster.Status.CatchUp, *s.Reports["r"].Heartbeat.LagMillis = &api.CatchUpStatus{Instance: "r"}, 3000
				s.applies("", 1, false)
			},
			[]string{"shop.log"},
			nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, mysqlSet)
			c.change(s)
			l := s.Lag(s.cluster, "r")
			if needs := s.NeedsSessions(s.cluster, "r"); l == nil || !needs {
				t.Fatalf("got the lag %+v and NeedsSessions %t, want a lag that needs the sessions", l, needs)
			}
			checkText(t, l.Message, c.want, c.unwanted)
		})
	}
}

func TestAReplicaWithoutABacklogDoesNotLagDuringAFailover(t *testing.T) {
	s := newScene(t, mysqlSet)
	s.failsOver()
	s.channel.Received = s.upTo(10)
	if l := s.Lag(s.cluster, "r"); l != nil {
		t.Errorf("got the lag %+v, want none", l)
	}
}

func TestTheTransactionThatStallsWritesIsNamed(t *testing.T) {
	const named = "a transaction of 1000000 rows on shop.log in session 7 (app@h, running for 40s: UPDATE log SET a = ?)"
	for name, c := range map[string]struct {
		change func(s *scene, large, small *activity.Session)
		want   string
	}{
		"another commit waits": {func(*scene, *activity.Session, *activity.Session) {}, "all commits wait behind " + named},
		"the heartbeat waits": {func(s *scene, _, small *activity.Session) {
			small.Seconds, s.Reports["p"].Heartbeat = 0, &protocol.Heartbeat{WaitingMillis: 30000}
		}, "all commits wait behind " + named},
		"nothing waits": {func(_ *scene, _, small *activity.Session) { small.Seconds = 0 }, ""},
		"it is small":   {func(_ *scene, large, _ *activity.Session) { large.Transaction.RowsModified = 5 }, ""},
		"no replica acknowledges": {func(s *scene, _, _ *activity.Session) {
			s.Reports["p"].MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1}
		}, ""},
		"it holds row locks": {func(s *scene, large, _ *activity.Session) {
			large.Committing = false
			s.waits(8, 7)
		}, "sessions (1) wait for the locks of " + named},
		"a switchover waits for it": {func(s *scene, large, _ *activity.Session) {
			large.Committing, s.cluster.Status.CatchUp = false, &api.CatchUpStatus{Cause: api.CauseAsked}
		}, "the switchover may wait for " + named},
		"a switchover waits for DDL": {func(s *scene, large, _ *activity.Session) {
			large.Transaction, large.Statement, s.cluster.Status.CatchUp = nil, "ALTER TABLE log FORCE", &api.CatchUpStatus{Cause: api.CauseAsked}
		}, "ALTER TABLE log FORCE"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, mysqlSet)
			s.Samples["p"], s.sample.Sessions = s.sample, []activity.Session{
				{ID: 7, Kind: activity.Client, User: "app", Host: "h", Seconds: 40, Committing: true},
				{ID: 8, Kind: activity.Client, Seconds: 30, Committing: true},
			}
			s.applies("UPDATE log SET a = 'secret'", 1e6, false)
			c.change(s, &s.sample.Sessions[0], &s.sample.Sessions[1])
			if got := strings.Join(s.LongWrites(s.cluster), "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestAReplicaWithAllTransactionsLagsOnlyWithEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*scene)
		want   string
	}{
		"it has just caught up": {func(*scene) {}, ""},
		"its clock is ahead":    {func(s *scene) { s.Reports["r"].ReadAt = s.Reports["p"].ReadAt.Add(6 * time.Second) }, "clock is 6s ahead"},
		"the primary cannot commit": {
			func(s *scene) { s.Reports["p"].Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000} }, "the primary cannot write its heartbeat",
		},
		"it lasts": {func(s *scene) { *s.Reports["r"].Heartbeat.LagMillis = 120000 }, "only its heartbeat is old"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, mysqlSet)
			s.Reports["r"].MySQL.Executed, *s.Reports["r"].Heartbeat.LagMillis, s.sample.Sessions = s.upTo(100), 6000, nil
			c.change(s)
			l := s.Lag(s.cluster, "r")
			if (l == nil) != (c.want == "") || l != nil && !strings.Contains(l.Message, c.want) {
				t.Errorf("got the lag %+v, want %q", l, c.want)
			}
			if _, shown, _ := s.Position(s.cluster, "r"); (*shown == 0) != (c.want == "") {
				t.Errorf("the table shows a lag of %d ms beside %+v", *shown, l)
			}
		})
	}
}

func TestAMetadataLockThatBlocksClientsIsNamed(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*activity.Sample)
		want   []string
	}{
		"behind DDL": {func(*activity.Sample) {}, []string{
			"sessions (2) wait for a metadata lock on shop.log, held by session 7 (app@h, idle for 90s)", "ALTER TABLE log FORCE", "'KILL 7'",
		}},
		"the holder is uncertain": {func(s *activity.Sample) { s.Waits[0].Probable = true }, []string{"probably held by session 7", "check the session"}},
		"the holder is unknown":   {func(s *activity.Sample) { s.Waits[0].Blocker = 0 }, []string{"sessions (2) wait", "does not name the holder"}},
		"it is brief":             {func(s *activity.Sample) { s.Sessions[1].Seconds, s.Sessions[2].Seconds = 1, 0 }, nil},
		"row locks are routine":   {func(s *activity.Sample) { s.Waits[0].Lock, s.Waits[1].Lock = activity.RowLock, activity.RowLock }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, mysqlSet)
			s.Samples["p"] = &activity.Sample{
				Sessions: []activity.Session{
					{ID: 7, Kind: activity.Client, User: "app", Host: "h", Idle: true, Seconds: 90},
					{ID: 8, Kind: activity.Client, User: "dba", Seconds: 30, Statement: "ALTER TABLE log FORCE"},
					{ID: 9, Kind: activity.Client, User: "app", Seconds: 20, Statement: "SELECT 1 FROM log"},
				},
				Waits: []activity.Wait{
					{Waiter: 8, Blocker: 7, Lock: activity.MetadataLock, Object: "shop.log"}, {Waiter: 9, Blocker: 8, Lock: activity.MetadataLock, Object: "shop.log"},
				},
			}
			c.change(s.Samples["p"])
			got := strings.Join(s.LongWrites(s.cluster), "\n")
			if checkText(t, got, c.want, nil); c.want == nil && got != "" {
				t.Errorf("got %q, want no problem", got)
			}
		})
	}
}
