package lag

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// world is the instance c-2 with its Meter, and the other instance, c-1.
type world struct {
	t     *testing.T
	file  string
	meter *Meter
	stop  func()

	mu         sync.Mutex
	cluster    *api.Cluster
	own, other protocol.Report
	asked      int
	locked     bool
}

func position(t *testing.T, text string) gtid.Set {
	t.Helper()
	s, err := gtid.ParseMariaDB(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (w *world) primary(executed string) protocol.Report {
	return protocol.Report{Role: protocol.Role{Name: role.Primary}, MySQL: &protocol.MySQL{Executed: position(w.t, executed)}}
}

func (w *world) replica(executed string) protocol.Report {
	return protocol.Report{
		Role: protocol.Role{Name: role.Replica}, MySQL: &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Executed: position(w.t, executed)},
	}
}

// scenario runs a test in which c-1 is the primary and c-2 has caught up with it. The Meter is not started.
func scenario(t *testing.T, test func(w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, file: filepath.Join(t.TempDir(), "lag.json"), cluster: &api.Cluster{}, stop: func() {}}
		w.cluster.Default()
		w.cluster.Status = api.ClusterStatus{CurrentPrimary: "c-1", CurrentPrimaryServerUUID: "1", CurrentPrimaryGeneration: 1}
		w.own, w.other = w.replica("0-1-100"), w.primary("0-1-100")
		defer func() { w.stop() }()
		test(w)
	})
}

// restart replaces the Meter by a new one whose clock has another origin.
func (w *world) restart() {
	w.stop()
	w.meter = New(Options{
		File: w.file, Clock: agenttest.NewClock(), Peers: w,
		Locked: func(context.Context) (locked bool) {
			w.change(func() { locked = w.locked })
			return locked
		},
		Cluster: func() (c *api.Cluster) {
			w.change(func() { c = w.cluster.DeepCopy() })
			return c
		},
		Report: func() (r protocol.Report) {
			w.change(func() { r = w.own })
			r.Instance = "c-2"
			return r
		},
	})
	ctx, cancel := context.WithCancel(w.t.Context())
	go func() { _ = w.meter.Run(ctx) }()
	w.stop = func() {
		cancel()
		synctest.Wait()
	}
	synctest.Wait()
}

func (w *world) Ask(context.Context, []string) []protocol.Report {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.asked++
	return []protocol.Report{w.other}
}

func (w *world) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// after makes a change and lets time pass.
func (w *world) after(d time.Duration, f func()) {
	w.change(f)
	time.Sleep(d)
	synctest.Wait()
}

const unknown time.Duration = -1

func (w *world) expectLag(want time.Duration) {
	w.t.Helper()
	got, known := (&protocol.Report{Heartbeat: w.meter.State()}).Lag()
	if !known {
		got = unknown
	}
	if got != want {
		w.t.Errorf("lag %s, want %s", got, want)
	}
}

func TestLagIsTheAgeOfTheNewestExecutedSample(t *testing.T) {
	scenario(t, func(w *world) {
		w.restart()
		w.after(time.Minute, func() {})
		w.expectLag(0)
		w.after(10*time.Second, func() { w.other = w.primary("0-1-110") })
		w.after(20*time.Second, func() { w.other = w.primary("0-1-120") })
		w.expectLag(30 * time.Second)
		w.after(time.Second, func() { w.own = w.replica("0-1-115") })
		w.expectLag(21 * time.Second)
		w.after(time.Second, func() { w.own = w.replica("0-1-120") })
		w.expectLag(0)
	})
}

func TestLagIsUnknownUntilASampleIsExecuted(t *testing.T) {
	scenario(t, func(w *world) {
		w.own = w.replica("0-1-99")
		w.restart()
		w.after(time.Minute, func() {})
		w.expectLag(unknown)
	})
}

func TestLagGrowsWithoutAWritablePrimary(t *testing.T) {
	for name, other := range map[string]func(*world) protocol.Report{
		"its server is down": func(*world) protocol.Report { return protocol.Report{Role: protocol.Role{Name: role.Primary}} },
		"it is read-only":    func(w *world) protocol.Report { return w.replica("0-1-100") },
		"another Cluster responds": func(w *world) protocol.Report {
			r := w.primary("0-1-100")
			r.ClusterUID = "other"
			return r
		},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(w *world) {
				w.restart()
				w.after(40*time.Second, func() { w.other = other(w) })
				w.expectLag(40 * time.Second)
			})
		})
	}
}

// The stored sample has a wall clock time. That clock stepping back must not make the lag negative or zero.
func TestLagAfterARestartWithoutAPrimary(t *testing.T) {
	for name, tc := range map[string]struct {
		executed, file string
		want           time.Duration
	}{
		"is known":                      {executed: "0-1-100", want: time.Minute},
		"transactions were rolled back": {executed: "0-1-99", want: unknown},
		"the file is damaged":           {executed: "0-1-100", file: "{", want: unknown},
		"the clock stepped back":        {executed: "0-1-100", file: `{"at":"2000-01-01T00:01:00.4Z","position":"0-1-100"}`, want: unknown},
		"another time zone":             {executed: "0-1-100", file: `{"at":"2000-01-01T09:00:50+09:00","position":"0-1-100"}`, want: 10 * time.Second},
		"another Cluster's volume":      {executed: "0-1-100", file: `{"clusterUID":"x","at":"2000-01-01T00:00:00Z"}`, want: unknown},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(w *world) {
				w.restart()
				w.after(time.Minute, func() { w.other = protocol.Report{} })
				w.stop()
				w.own = w.replica(tc.executed)
				if tc.file != "" {
					if err := os.WriteFile(w.file, []byte(tc.file), 0o600); err != nil {
						w.t.Fatal(err)
					}
				}
				w.restart()
				w.expectLag(tc.want)
			})
		})
	}
}

// The replica's number passes that of a sample whose last transactions the failover lost.
func TestLostSampleDoesNotCountAsExecuted(t *testing.T) {
	scenario(t, func(w *world) {
		w.restart()
		w.after(10*time.Second, func() { w.other = w.primary("0-1-105") })
		w.after(5*time.Second, func() {
			w.cluster.Status = api.ClusterStatus{
				CurrentPrimary: "c-3", CurrentPrimaryServerUUID: "3", CurrentPrimaryGeneration: 2, PromotionGTIDExecuted: "0-1-100",
				MariaDBTimeline: []api.TimelineEntry{{Generation: 1, ServerID: 1}},
			}
			w.other, w.own = w.primary("0-3-120"), w.replica("0-3-110")
		})
		w.expectLag(15 * time.Second)
		w.after(time.Second, func() { w.own = w.replica("0-3-120") })
		w.expectLag(0)
	})
}

func TestAFormerPrimaryLagsFromItsStepDown(t *testing.T) {
	scenario(t, func(w *world) {
		w.cluster.Status.CurrentPrimary, w.own = "c-2", w.primary("0-1-100")
		w.restart()
		w.after(time.Minute, func() {})
		w.expectLag(unknown)
		w.after(3*time.Second, func() { w.own = w.replica("0-1-100") })
		w.expectLag(3 * time.Second)
	})
}

func TestAPrimaryReportsMissingAcknowledgements(t *testing.T) {
	for name, tc := range map[string]struct {
		clients, waiting int
		progress         uint64
		missing          bool
	}{
		"idle":                    {clients: 1},
		"busy":                    {clients: 1, waiting: 3, progress: 1},
		"the replica hangs":       {clients: 1, waiting: 3, missing: true},
		"no replica is connected": {missing: true},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(w *world) {
				w.cluster.Status.CurrentPrimary = "c-2"
				w.restart()
				for n := range uint64(7) {
					w.after(time.Second, func() {
						w.own = w.primary("0-1-100")
						w.own.MySQL.SemiSync = protocol.SemiSync{
							SourceEnabled: true, SourceActive: true, WaitFor: 1, Clients: tc.clients, Waiting: tc.waiting, Done: n * tc.progress,
						}
					})
				}
				r := protocol.Report{MySQL: w.own.MySQL, Heartbeat: w.meter.State()}
				if r.AcksMissing() != tc.missing || r.CommitsWait() {
					w.t.Errorf("heartbeat %+v", r.Heartbeat)
				}
			})
		})
	}
}

func TestADisabledHeartbeatMeasuresNothing(t *testing.T) {
	scenario(t, func(w *world) {
		w.cluster.Spec.Replication.Heartbeat.Enabled = new(false)
		w.restart()
		w.after(time.Minute, func() {})
		w.stop()
		if state := w.meter.State(); state != nil || w.asked != 0 {
			w.t.Errorf("state %+v after %d requests", state, w.asked)
		}
	})
}

func TestThinnedSamplesOverstateTheLagOnlySlightly(t *testing.T) {
	const seconds = 20_000
	var s samples
	at := func(n int) gtid.Set { return position(t, fmt.Sprintf("0-1-%d", n)) }
	for n := 1; n <= seconds; n++ {
		s.add(sample{time.Duration(n) * time.Second, at(n)})
	}
	if len(s.pending) != maxPending {
		t.Fatalf("%d samples", len(s.pending))
	}
	for _, lag := range []int{19_000, 3600, 600, 60, 5} {
		s.advance(gtid.NewTimeline(gtid.TimelineEntry{Generation: 1, ServerID: 1}), at(seconds-lag))
		if got := seconds - int(s.executed.at.Seconds()); got < lag || got > lag+lag/20 {
			t.Errorf("a lag of %d s reads %d s", lag, got)
		}
	}
}

func TestAGlobalLockOnThePrimaryIsReported(t *testing.T) {
	scenario(t, func(w *world) {
		w.cluster.Status.CurrentPrimary, w.own = "c-2", w.primary("0-1-100")
		w.restart()
		for _, locked := range []bool{false, true, false} {
			w.after(10*time.Second, func() { w.locked = locked })
			r := w.own
			if r.Heartbeat = w.meter.State(); r.CommitsWait() != locked || r.AcksMissing() {
				w.t.Errorf("locked %t: %+v", locked, r.Heartbeat)
			}
		}
	})
}
