package core

import (
	"slices"
	"strconv"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

func position(text string) gtid.Set {
	s, err := gtid.ParseMariaDB(text)
	if err != nil {
		panic(err)
	}
	return s
}

// mariadb is a sound semi-sync MariaDB Cluster at 0-1-100. c1-1 took over from c1-2 at 0-2-50, which is not recorded yet.
func mariadb() *world {
	w := sound()
	c := w.Cluster
	c.Spec.Flavor, c.Spec.MinSyncReplicas = api.FlavorMariaDB, 2
	c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: true, DataDurability: api.DurabilityRequired, TimeoutMillis: api.DefaultSemiSyncTimeout}
	c.Status.SemiSync = &api.SemiSyncStatus{Configured: 2, Effective: 1, Active: true}
	c.Status.CurrentPrimaryServerUUID, c.Status.PromotionGTIDExecuted = "1", "0-2-50"
	c.Status.MariaDBTimeline = []api.TimelineEntry{{Generation: 2, Instance: "c1-2", ServerID: 2, Handoff: "0-3-10"}}
	for n := 1; n <= 3; n++ {
		w.i(n).Report.MySQL.ServerUUID = strconv.Itoa(n)
		w.at(n, "0-1-100")
	}
	return w
}

// at sets and records an instance's position.
func (w *world) at(n int, text string) *world {
	m := w.i(n).Report.MySQL
	m.Executed, w.Cluster.Status.GTIDExecutedByInstance[w.i(n).Name] = position(text), text
	if r := m.Replication; r != nil {
		r.Received, r.SourceUUID = m.Executed, "1"
	}
	return w
}

// detached is an instance that has not replicated since it started.
func (w *world) detached(n int, text string) *world {
	w.i(n).Report.MySQL.Replication = nil
	return w.at(n, text)
}

// resolved decides as the operator does, and checks that a dump of the snapshot leads to the same rule and marks.
func (w *world) resolved(t *testing.T) Decision {
	t.Helper()
	s := w.Snapshot
	s.Instances = slices.Clone(s.Instances)
	s.Resolve(protocol.TimelineOf(&s.Cluster.Status))
	d := Decide(s)
	dump, err := s.Dump()
	if err != nil {
		t.Fatal(err)
	}
	if s, err = snapshot.Parse(dump); err != nil {
		t.Fatal(err)
	}
	if again := Decide(s); again.Rule != d.Rule || !slices.Equal(marksOf(again), marksOf(d)) {
		t.Errorf("the dump decides %q %q, not %q %q", again.Rule, marksOf(again), d.Rule, marksOf(d))
	}
	return d
}

func marksOf(d Decision) []string {
	var all []string
	for _, m := range d.Status.Divergence {
		all = append(all, m.Instance+" "+m.GTIDSet+" "+strconv.FormatInt(m.Count, 10))
	}
	return all
}

func wantMarks(t *testing.T, d Decision, want ...string) {
	t.Helper()
	if got := marksOf(d); !slices.Equal(got, want) {
		t.Errorf("marks %q, want %q", got, want)
	}
}

func TestTimelineRecordsThePromotionAndKeepsNeededEntries(t *testing.T) {
	claim := api.TimelineEntry{Generation: 3, Instance: "c1-1", ServerID: 1, Handoff: "0-2-50"}
	archive := func(oldest string) *world {
		w := mariadb()
		w.Cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{Enabled: true, OldestGTIDPosition: oldest}
		return w
	}
	backups := func(oldest string) *world {
		w := mariadb()
		w.Cluster.Status.Backup = &api.ClusterBackupStatus{OldestGTIDPosition: oldest}
		return w
	}
	for name, c := range map[string]struct {
		w       *world
		entries int
	}{
		"all have passed the handoff":       {mariadb(), 1},
		"an absent instance has not":        {mariadb().at(3, "0-2-50").silence(3), 2},
		"a fork with higher numbers":        {mariadb().detached(2, "0-2-150"), 2},
		"the archive starts before it":      {archive("0-2-20"), 2},
		"a backup precedes it":              {backups("0-2-20"), 2},
		"every backup follows it":           {backups("0-1-60"), 1},
		"the archive starts after it":       {archive("0-1-60"), 1},
		"the archive's start is not known ": {archive(""), 2},
	} {
		if got := c.w.resolved(t).Status.MariaDBTimeline; len(got) != c.entries || got[len(got)-1] != claim {
			t.Errorf("%s: %+v", name, got)
		}
	}
	if got := Decide(sound().Snapshot).Status.MariaDBTimeline; got != nil {
		t.Errorf("a MySQL Cluster has the timeline %+v", got)
	}
}

func TestTimelineIsTruncatedWithAWarning(t *testing.T) {
	w := mariadb().at(3, "0-3-5").silence(3)
	st := &w.Cluster.Status
	for n := range int64(gtid.MaxTimelineEntries - 1) {
		st.MariaDBTimeline = append(st.MariaDBTimeline, api.TimelineEntry{Generation: n + 3, Instance: "c1-2", ServerID: 2, Handoff: "0-3-10"})
	}
	st.CurrentPrimaryGeneration = gtid.MaxTimelineEntries + 2
	d := w.resolved(t)
	Want(t, d, HasEvent(api.EventMariaDBTimelineTruncated))
	if got := d.Status.MariaDBTimeline; len(got) != gtid.MaxTimelineEntries || got[0].Generation != 3 {
		t.Errorf("%d entries from generation %d", len(got), got[0].Generation)
	}
}

func TestForkedFormerPrimaryIsMarkedAndNeverElected(t *testing.T) {
	wantMarks(t, mariadb().detached(2, "0-2-53").resolved(t), "c1-2 0-2-51..53 3")

	// By sequence number it is ahead of every other instance.
	d := mariadb().detached(2, "0-2-150").crash(1).free().resolved(t)
	wantMarks(t, d, "c1-2 0-2-51..150 100")
	if d.Status.TargetPrimary != "c1-3" {
		t.Errorf("elected %s: %s", d.Status.TargetPrimary, d.Status.PhaseReason)
	}
}

func TestTransactionsFromASourcesDiscardedDataAreErrant(t *testing.T) {
	w := mariadb().at(3, "0-1-12")
	w.Cluster.Status.MariaDBTimeline = []api.TimelineEntry{
		{Generation: 1, Instance: "c1-1", ServerID: 1}, {Generation: 2, Instance: "c1-2", ServerID: 2, Handoff: "0-1-10"},
	}
	wantMarks(t, w.resolved(t), "c1-3 0-1-11..12 2")
}

func TestError1236MarksAForkBeforeTheTimelineUntilProofClearsIt(t *testing.T) {
	w := mariadb().at(3, "0-7-8")
	wantMarks(t, w.resolved(t))
	r := w.i(3).Report.MySQL.Replication
	r.IORunning, r.Connected, r.IOErrno, r.IOCause = false, false, 1236, protocol.ReceiverPurged
	wantMarks(t, w.resolved(t))
	r.IOCause = protocol.ReceiverForked
	d := w.resolved(t)
	wantMarks(t, d, "c1-3 0-7-8..8 1")

	// A restart forgets the error. Other data from before the timeline is no proof either.
	wantMarks(t, w.then(d).detached(3, "0-7-8").resolved(t), "c1-3 0-7-8..8 1")
	wantMarks(t, w.at(3, "0-7-5").resolved(t), "c1-3 0-7-8..8 1")
	wantMarks(t, w.at(3, "0-1-90").resolved(t))
}

func TestMarkOutlivesTheReuseOfItsGTID(t *testing.T) {
	w := mariadb().detached(3, "0-1-90")
	w.Cluster.Status.Divergence = []api.Divergence{{Instance: "c1-3", GTIDSet: "0-1-90..90", Count: 1}}
	wantMarks(t, w.resolved(t), "c1-3 0-1-90..90 1")
}

func TestOnlyAFailoverWithEveryAckerIsLossless(t *testing.T) {
	preferred := func(w *world) { w.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityPreferred }
	background := func(w *world) {
		w.Cluster.Spec.MySQL.SemiSync.RelayLogFlush, w.i(2).Report.MySQL.SemiSync.RelayLogUnsynced = api.FlushBackground, true
	}
	for name, c := range map[string]struct {
		change             func(*world)
		promoted, lossless bool
	}{
		"all are read":         {func(*world) {}, true, true},
		"one is unreachable":   {func(w *world) { w.silence(3) }, false, false},
		"one lost a relay log": {func(w *world) { w.i(3).Report.MySQL.RelayLogLost = true }, false, false},
		"that, and preferred":  {func(w *world) { w.i(3).Report.MySQL.RelayLogLost = true; preferred(w); w.i(1).Unread = time.Hour }, true, false},
		"the background flush": {background, true, true},
		"sync_relay_log=0": {func(w *world) {
			background(w)
			w.Cluster.Spec.MySQL.Parameters = map[string]string{"sync_relay_log": "0"}
		}, true, false},
		"a semi-sync timeout": {func(w *world) { w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 1000 }, true, false},
		"asynchronous":        {func(w *world) { w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync = nil, nil }, true, false},
	} {
		w := mariadb().crash(1).free()
		c.change(w)
		d := w.resolved(t)
		next := d.Status.PrimaryTransition
		if (next != nil) != c.promoted || next != nil && next.Lossless != c.lossless {
			t.Errorf("%s: %+v: %s", name, next, d.Status.PhaseReason)
		}
		if next == nil {
			continue
		}
		if next.ElectedGTIDSet != "0-1-100" {
			t.Errorf("%s: elected with %q", name, next.ElectedGTIDSet)
		}
		st := &w.then(d).claimed().Cluster.Status
		st.CurrentPrimaryServerUUID, st.PromotionGTIDExecuted = "2", "0-1-100"
		want := api.TimelineEntry{Generation: 4, Instance: "c1-2", ServerID: 2, Handoff: "0-1-100", Lossless: c.lossless}
		for range 2 {
			if got := w.then(w.resolved(t)).Cluster.Status.MariaDBTimeline; got[len(got)-1] != want {
				t.Errorf("%s: %+v", name, got)
			}
		}
	}
}

func TestMaxTransactionsBehindCountsMariaDBTransactions(t *testing.T) {
	w := mariadb().at(2, "0-1-97").at(3, "0-2-50").crash(1).free()
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{MaxTransactionsBehind: new(int64(2))}
	d := w.resolved(t)
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate), IsMissing("c1-2", 3), IsMissing("c1-3", 50))
}

func TestLostStatusDoesNotCompareMariaDBPositionsByNumber(t *testing.T) {
	for fork, want := range map[string]string{"0-1-100": "c1-1", "0-2-60": ""} {
		w := mariadb().detached(2, fork).free()
		w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = true, true
		for n := range w.Instances {
			w.Instances[n].Volumes[0].Ours = true
		}
		w.Cluster.Status = api.ClusterStatus{}
		if d := w.resolved(t); d.Status.TargetPrimary != want {
			t.Errorf("c1-2 at %s: promotes %q: %s", fork, d.Status.TargetPrimary, d.Status.PhaseReason)
		}
	}
}

func TestLostStatusBlocksIfThePrimaryIsGoneAndARelayLogWasLost(t *testing.T) {
	for lost, want := range map[bool]string{false: "c1-2", true: ""} {
		w := mariadb().lose(1).free()
		w.Instances = w.Instances[1:]
		for n := range w.Instances {
			w.Instances[n].Volumes[0].Ours = true
		}
		w.i(3).Report.MySQL.RelayLogLost, w.Cluster.Status = lost, api.ClusterStatus{}
		if d := w.resolved(t); d.Status.TargetPrimary != want {
			t.Errorf("lost %t: promotes %q: %s", lost, d.Status.TargetPrimary, d.Status.PhaseReason)
		}
	}
}

func TestAccountThatBypassesReadOnlyDegradesTheCluster(t *testing.T) {
	w := mariadb()
	w.i(1).Report.MySQL.ReadOnlyBypassedBy = []string{"dba@%", "app@%"}
	w.i(2).Report.MySQL.ReadOnlyBypassedBy = []string{"dba@%"}
	d := w.resolved(t)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReadOnlyBypassed, "app@%, dba@%", "on c1-1, c1-2"))
	if got := condition(d, api.ConditionDegraded).Reason; got != api.ReasonReadOnlyBypassed {
		t.Errorf("reason %s", got)
	}
}
