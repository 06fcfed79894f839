package semisync

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// byDefault is healthy with two instances and no semi-sync field.
func byDefault(t *testing.T) Facts {
	t.Helper()
	f := healthy(t)
	c := f.Cluster
	c.Spec.Instances, c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync.Enabled = 2, 0, nil
	c.ResourceVersion, c.Status.InstanceNames, c.Status.ManagerProtocol = "7", []string{"c1-1", "c1-2"}, protocol.Version
	delete(f.Reports, "c1-3")
	f.Reports["c1-1"].MySQL.SemiSync.Clients, f.Now = 1, time.Unix(1000, 0)
	return f
}

// pass queries the doubted instances as the reconciler does, decides, and stores the outcome.
func pass(f *Facts) Decision {
	f.Reports["c1-1"].Sequence++
	var answers map[string]*protocol.Report
	doubted := f.Doubted()
	if len(doubted) > 0 {
		answers = f.Reports
	}
	f.Answered(doubted, answers)
	d := Decide(*f)
	f.Cluster.Status.SemiSync, f.Memory = d.Status, d.Granted()
	return d
}

func TestWhenThePrimaryGoesOnAlone(t *testing.T) {
	source := func(f *Facts) *protocol.SemiSync { return &f.Reports["c1-1"].MySQL.SemiSync }
	gone := func(f *Facts) { delete(f.Reports, "c1-2"); source(f).Clients = 0 }
	detached := func(f *Facts) { f.Reports["c1-2"].MySQL.Replication.Connected, source(f).Clients = false, 0 }
	for name, tc := range map[string]struct {
		given         func(*Facts)
		atOnce, later bool
	}{
		"the replica acknowledges":           {func(*Facts) {}, false, false},
		"the replica is gone":                {gone, true, true},
		"the replica's node is lost":         {func(f *Facts) { delete(f.Reports, "c1-2"); source(f).Stalled = true }, true, true},
		"only the operator has lost it":      {func(f *Facts) { delete(f.Reports, "c1-2") }, false, false},
		"the replica's Pod is stopping":      {func(f *Facts) { f.Reports["c1-2"].Stopping = true }, true, true},
		"it stops beside a dead connection":  {func(f *Facts) { f.Reports["c1-2"].Stopping, source(f).Clients = true, 2 }, true, true},
		"a scale-down removes the replica":   {func(f *Facts) { f.Cluster.Status.LeavingInstance = "c1-2" }, true, true},
		"the replica has yet to connect":     {detached, false, true},
		"the replica is slow":                {func(f *Facts) { source(f).Stalled = true }, false, false},
		"the replica has long been silent":   {func(f *Facts) { source(f).Blocked = true }, true, true},
		"the primary waits to admit clients": {func(f *Facts) { f.Reports["c1-1"].MySQL.Offline = true }, false, true},
		"the primary is stopping too":        {func(f *Facts) { gone(f); f.Reports["c1-1"].Stopping = true }, false, false},
		"the user has asked for semi-sync": {func(f *Facts) {
			gone(f)
			f.Cluster.Spec.MinSyncReplicas, f.Cluster.Spec.MySQL.SemiSync.Enabled = 1, new(true)
		}, false, false},
		"the user has asked for durability":   {func(f *Facts) { gone(f); f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired }, false, false},
		"a failover relies on the last count": {func(f *Facts) { gone(f); f.Cluster.Status.PrimaryTransition = &api.PrimaryTransition{Generation: 4} }, false, false},
	} {
		f := byDefault(t)
		tc.given(&f)
		pass(&f)
		atOnce := f.Cluster.PrimaryIsAlone()
		f.Now = f.Now.Add(attachWait)
		pass(&f)
		if later := f.Cluster.PrimaryIsAlone(); atOnce != tc.atOnce || later != tc.later {
			t.Errorf("%s: alone at once %t and later %t, want %t and %t", name, atOnce, later, tc.atOnce, tc.later)
		}
	}
}

func TestAPrimaryThatDoesNotAnswerKeepsItsCount(t *testing.T) {
	f := byDefault(t)
	delete(f.Reports, "c1-2")
	f.Reports["c1-1"].MySQL.SemiSync.Clients = 0
	f.Answered(f.Doubted(), nil)
	if d := Decide(f); d.Status.Effective != 1 {
		t.Errorf("the count is %d after the primary's last report alone, want 1 so that a failover can proceed", d.Status.Effective)
	}
}

func TestThePrimaryIsAloneUntilAReplicaHoldsEverything(t *testing.T) {
	f := byDefault(t)
	primary, replica := f.Reports["c1-1"].MySQL, f.Reports["c1-2"].MySQL
	f.Cluster.Status.SemiSync.Effective, primary.SemiSync.SourceEnabled, primary.Executed = 0, false, set(t, "1-200")
	if d := pass(&f); !f.Cluster.PrimaryIsAlone() || d.Condition.Reason != api.ReasonSemiSyncOff {
		t.Fatalf("with a replica that is behind: %+v, %+v", d.Status, d.Condition)
	}
	replica.Executed = set(t, "1-200")
	if d := pass(&f); f.Cluster.PrimaryIsAlone() || d.Status.Effective != 0 || d.Settings != nil {
		t.Fatalf("with a replica that has caught up, want only an announcement: %+v", d)
	}
	primary.SemiSync.SourceEnabled, primary.Executed = true, set(t, "1-210")
	for range 5 {
		if d := pass(&f); d.Status.Effective != 0 {
			t.Fatalf("the replica lacks the last commits that did not wait: %+v", d.Status)
		}
	}
	replica.Executed = set(t, "1-210")
	if d := pass(&f); d.Status.Effective != 1 || d.Status.Lapse != nil || d.Status.Raise != nil {
		t.Errorf("the replica holds everything: %+v", d.Status)
	}
}

func TestOldManagersGetNoDefaultAndTheStatusNamesTheRestart(t *testing.T) {
	f := byDefault(t)
	f.Cluster.Status.ManagerProtocol = 0
	if d := pass(&f); d.Status != nil || d.Condition.Reason != api.ReasonConfigurationNotApplied || !strings.Contains(d.Condition.Message, "restart c1") {
		t.Errorf("got %+v and %+v, want no count and the restart command", d.Status, d.Condition)
	}
}
