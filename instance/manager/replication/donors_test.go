package replication

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const uuid1, uuid2 = "11111111-1111-1111-1111-111111111111", "22222222-2222-2222-2222-222222222222"

func set(text string) gtid.Set {
	s, err := gtid.ParseAny(text)
	if err != nil {
		panic(err)
	}
	return s
}

// world has the primary c-1, its ackers c-2 and c-3, of which only c-2 answers queries, and the new instance c-4.
type world struct {
	api.Cluster
	primary, replica protocol.Report
	copied           protocol.MySQL
	unlogged         error
	// later happens an hour after the start.
	began time.Time
	later func()
}

func newWorld() (*world, *donorChooser) {
	server, executed := protocol.Server{Version: "8.4.6"}, set(uuid1+":1-10")
	w := &world{
		began: time.Now(), copied: protocol.MySQL{Executed: executed},
		primary: protocol.Report{Instance: "c-1", Server: server, MySQL: &protocol.MySQL{ServerUUID: uuid1, History: 1, Executed: executed}},
		replica: protocol.Report{Instance: "c-2", Server: server, MySQL: &protocol.MySQL{
			ServerUUID: uuid2, History: 1, Executed: executed, ReadOnly: true, SuperReadOnly: true,
			Replication: &protocol.Replication{SourceUUID: uuid1, IORunning: true, Connected: true, SQLRunning: true},
		}},
	}
	w.Status = api.ClusterStatus{
		InstanceNames: []string{"c-1", "c-2", "c-3", "c-4"}, CurrentPrimary: "c-1", CurrentPrimaryServerUUID: uuid1,
		GTIDExecutedByInstance: map[string]string{"c-2": "", "c-3": "", "c-4": ""}, SemiSync: &api.SemiSyncStatus{Effective: 1},
	}
	return w, &donorChooser{Instance: "c-4", Cluster: w.DeepCopy, Peers: w, Compare: func(context.Context, string, string) error { return w.unlogged }}
}

func (w *world) Ask(_ context.Context, names []string) (reports []protocol.Report) {
	if w.later != nil && time.Since(w.began) >= time.Hour {
		w.later()
	}
	for _, r := range []protocol.Report{w.primary, w.replica} {
		if slices.Contains(names, r.Instance) && r.MySQL != nil {
			r.MySQL = new(*r.MySQL)
			reports = append(reports, r)
		}
	}
	return reports
}

// faults rule a replica out both before and after its copy.
var faults = map[string]func(*world){
	"unreachable":           func(w *world) { w.replica.MySQL = nil },
	"stopping":              func(w *world) { w.replica.Stopping = true },
	"marked as diverged":    func(w *world) { w.Status.DivergedInstances = []string{"c-2"} },
	"an errant transaction": func(w *world) { w.replica.MySQL.Executed = set(uuid1 + ":1-10," + uuid2 + ":1") },
	"writable":              func(w *world) { w.replica.MySQL.SuperReadOnly = false },
	"another history":       func(w *world) { w.replica.MySQL.History = 2 },
	"an unknown history":    func(w *world) { w.replica.MySQL.History, w.primary.MySQL.History = 0, 0 },
	"a failed applier":      func(w *world) { w.replica.MySQL.Replication.SQLErrno = 1032 },
	"another source":        func(w *world) { w.replica.MySQL.Replication.SourceUUID = uuid2 },
	"an unlogged change":    func(w *world) { w.unlogged = errors.New("differs") },
	"a missing table": func(w *world) {
		w.primary.Schemas = &protocol.Schemas{Differences: []protocol.SchemaDifference{{Instance: "c-2", Missing: "t"}}}
	},
}

func each(t *testing.T, cases map[string]func(*world), test func(t *testing.T, c *donorChooser, w *world, change func(*world))) {
	t.Helper()
	for name, change := range cases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, c := newWorld()
				test(t, c, w, change)
			})
		})
	}
}

func TestAHealthyReplicaDonatesOnce(t *testing.T) {
	each(t, map[string]func(*world){
		"one of two ackers":  func(*world) {},
		"the only, if async": func(w *world) { w.Status.SemiSync, w.Status.DownInstances = nil, []string{"c-3"} },
		"in a replica cluster": func(w *world) {
			w.primary.Role.ReadOnlyPrimary, w.primary.MySQL.ReadOnly, w.primary.MySQL.SuperReadOnly = true, true, true
		},
		"an automatic re-clone after a requested one": func(w *world) {
			w.Status.FollowedRequests = map[string]int64{"c-4": 1}
			w.Status.AutoReinit = &api.AutoReinitStatus{Repairs: []api.Repair{{Instance: "c-4", State: api.RepairRecloning}}}
		},
	}, func(t *testing.T, c *donorChooser, w *world, change func(*world)) {
		change(w)
		if first, second := c.Replica(t.Context()), c.Replica(t.Context()); first != "c-2" || second != "" || c.FromReplica() {
			t.Errorf("two attempts chose %q and %q, want c-2 and then the primary", first, second)
		}
	})
}

func TestThePrimaryDonatesIfTheReplicaIsNeededOrInDoubt(t *testing.T) {
	test := func(t *testing.T, c *donorChooser, w *world, change func(*world)) {
		change(w)
		if got := c.Replica(t.Context()); got != "" {
			t.Errorf("chose %s, want the primary", got)
		}
	}
	each(t, faults, test)
	each(t, map[string]func(*world){
		"the only acker":         func(w *world) { w.Status.DownInstances = []string{"c-3"} },
		"two ackers are needed":  func(w *world) { w.Status.SemiSync.Effective = 2 },
		"a requested re-clone":   func(w *world) { w.Status.FollowedRequests = map[string]int64{"c-4": 1} },
		"lagging":                func(w *world) { w.replica.MySQL.Executed = set(uuid1 + ":1-9") },
		"lacks a waiting commit": func(w *world) { w.primary.MySQL.Committing = set(uuid1 + ":11") },
		"already upgraded":       func(w *world) { w.replica.Server.Version = "8.4.7" },
		"another architecture":   func(w *world) { w.replica.Executable = &protocol.Executable{Architecture: "arm64"} },
		"an unreachable primary": func(w *world) { w.primary.MySQL = nil },
	}, test)
}

func TestACopyThatThePrimaryCouldNotHaveGivenIsDiscarded(t *testing.T) {
	test := func(t *testing.T, c *donorChooser, w *world, change func(*world)) {
		c.Replica(t.Context())
		change(w)
		if c.Accept(t.Context(), &w.copied) == nil {
			t.Error("the copy was accepted")
		}
	}
	each(t, faults, test)
	each(t, map[string]func(*world){
		"it lacks an acknowledged commit": func(w *world) { w.copied.Executed = set(uuid1 + ":1-9") },
		"it has a lost commit":            func(w *world) { w.copied.Executed = set(uuid1 + ":1-11") },
		"its next logs are purged":        func(w *world) { w.primary.MySQL.Purged = set(uuid1 + ":1-11") },
		"the donor restarted":             func(w *world) { w.replica.Server.Since = time.Now() },
		"both were reset":                 func(w *world) { w.replica.MySQL.History, w.primary.MySQL.History = 2, 2 },
	}, test)
}

func TestACopyWaitsForThePrimary(t *testing.T) {
	each(t, map[string]func(*world){
		"a commit waits for acknowledgements": func(w *world) {
			w.copied.Executed, w.primary.MySQL.Committing = set(uuid1+":1-11"), set(uuid1+":11")
			w.later = func() { w.primary.MySQL.Executed = w.copied.Executed }
		},
		"a failover promotes the donor": func(w *world) {
			w.primary.MySQL = nil
			w.later = func() {
				w.Status.CurrentPrimary, w.replica.MySQL.ReadOnly, w.replica.MySQL.SuperReadOnly = "c-2", false, false
			}
		},
	}, func(t *testing.T, c *donorChooser, w *world, change func(*world)) {
		c.Replica(t.Context())
		change(w)
		if err := c.Accept(t.Context(), &w.copied); err != nil || time.Since(w.began) < time.Hour {
			t.Errorf("the check returned %v after %s, want success after an hour", err, time.Since(w.began))
		}
	})
}
