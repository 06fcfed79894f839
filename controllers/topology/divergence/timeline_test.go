package divergence_test

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func wantMarks(t *testing.T, d plan.Decision, want ...string) {
	t.Helper()
	if got := Marks(d); !slices.Equal(got, want) {
		t.Errorf("marks %q, want %q", got, want)
	}
}

// c1-1 lost 11 to 200 in generation 1, and has reused 51 to 105 since it was promoted again.
func TestDeadMariaDBBranchDoesNotIncludeReusedGTIDs(t *testing.T) {
	w := MariaDB().Detached(2, "0-1-105").Detached(3, "0-1-30").Unreachable(1)
	w.Cluster.Status.MariaDBTimeline = []api.TimelineEntry{
		{Generation: 1, Instance: "c1-1", ServerID: 1}, {Generation: 2, Instance: "c1-2", ServerID: 2, Handoff: "0-1-10"},
	}
	w.Cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{Enabled: true, LastArchivedGTID: "0-1-100", DisownedGTIDs: "0-1-11..200"}
	WantDiverged(t, w.DecideResolved(t), "c1-3")
}

func TestTimelineRecordsThePromotionAndKeepsNeededEntries(t *testing.T) {
	claim := api.TimelineEntry{Generation: 3, Instance: "c1-1", ServerID: 1, Handoff: "0-2-50"}
	archive := func(oldest string) *World {
		w := MariaDB()
		w.Cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{Enabled: true, OldestGTIDPosition: oldest}
		return w
	}
	backups := func(oldest string) *World {
		w := MariaDB()
		w.Cluster.Status.Backup = &api.ClusterBackupStatus{OldestGTIDPosition: oldest}
		return w
	}
	for name, c := range map[string]struct {
		w       *World
		entries int
	}{
		"all have passed the handoff":       {MariaDB(), 1},
		"an absent instance has not":        {MariaDB().At(3, "0-2-50").Unreachable(3), 2},
		"a fork with higher numbers":        {MariaDB().Detached(2, "0-2-150"), 2},
		"the archive starts before it":      {archive("0-2-20"), 2},
		"a backup precedes it":              {backups("0-2-20"), 2},
		"every backup follows it":           {backups("0-1-60"), 1},
		"the archive starts after it":       {archive("0-1-60"), 1},
		"the archive's start is not known ": {archive(""), 2},
	} {
		if got := c.w.DecideResolved(t).Status.MariaDBTimeline; len(got) != c.entries || got[len(got)-1] != claim {
			t.Errorf("%s: %+v", name, got)
		}
	}
	if got := Healthy().Decide().Status.MariaDBTimeline; got != nil {
		t.Errorf("a MySQL Cluster has the timeline %+v", got)
	}
}

func TestTimelineIsTruncatedWithAWarning(t *testing.T) {
	w := MariaDB().At(3, "0-3-5").Unreachable(3)
	st := &w.Cluster.Status
	for n := range int64(gtid.MaxTimelineEntries - 1) {
		st.MariaDBTimeline = append(st.MariaDBTimeline, api.TimelineEntry{Generation: n + 3, Instance: "c1-2", ServerID: 2, Handoff: "0-3-10"})
	}
	st.CurrentPrimaryGeneration = gtid.MaxTimelineEntries + 2
	d := w.DecideResolved(t)
	Want(t, d, HasEvent(api.EventMariaDBTimelineTruncated))
	if got := d.Status.MariaDBTimeline; len(got) != gtid.MaxTimelineEntries || got[0].Generation != 3 {
		t.Errorf("%d entries from generation %d", len(got), got[0].Generation)
	}
}

func TestForkedFormerPrimaryIsMarkedAndNeverElected(t *testing.T) {
	wantMarks(t, MariaDB().Detached(2, "0-2-53").DecideResolved(t), "c1-2 0-2-51..53 3")

	// By sequence number it is ahead of every other instance.
	d := MariaDB().Detached(2, "0-2-150").Crash(1).ExpireLease().DecideResolved(t)
	wantMarks(t, d, "c1-2 0-2-51..150 100")
	if d.Status.TargetPrimary != "c1-3" {
		t.Errorf("elected %s: %s", d.Status.TargetPrimary, d.Status.PhaseReason)
	}
}

func TestFormerPrimaryIsNotMarkedWhileItsCommitsCanBeTruncated(t *testing.T) {
	waiting := func() *World {
		w := MariaDB().Detached(2, "0-2-53")
		w.Inst(2).Report.MySQL.SemiSync.Waiting = 1
		return w
	}
	wantMarks(t, waiting().DecideResolved(t))

	d := waiting().Crash(1).ExpireLease().DecideResolved(t)
	if d.Status.TargetPrimary != "c1-3" {
		t.Errorf("elected %s: %s", d.Status.TargetPrimary, d.Status.PhaseReason)
	}
}

func TestTransactionsFromASourcesDiscardedDataAreErrant(t *testing.T) {
	w := MariaDB().At(3, "0-1-12")
	w.Cluster.Status.MariaDBTimeline = []api.TimelineEntry{
		{Generation: 1, Instance: "c1-1", ServerID: 1}, {Generation: 2, Instance: "c1-2", ServerID: 2, Handoff: "0-1-10"},
	}
	wantMarks(t, w.DecideResolved(t), "c1-3 0-1-11..12 2")
}

func TestError1236MarksAForkBeforeTheTimelineUntilProofClearsIt(t *testing.T) {
	w := MariaDB().At(3, "0-7-8")
	wantMarks(t, w.DecideResolved(t))
	r := w.Inst(3).Report.MySQL.Replication
	r.IORunning, r.Connected, r.IOErrno, r.IOCause = false, false, 1236, protocol.ReceiverPurged
	wantMarks(t, w.DecideResolved(t))
	r.IOCause = protocol.ReceiverForked
	d := w.DecideResolved(t)
	wantMarks(t, d, "c1-3 0-7-8..8 1")

	// A restart forgets the error. Other data from before the timeline is no proof either.
	wantMarks(t, w.Apply(d).Detached(3, "0-7-8").DecideResolved(t), "c1-3 0-7-8..8 1")
	wantMarks(t, w.At(3, "0-7-5").DecideResolved(t), "c1-3 0-7-8..8 1")
	wantMarks(t, w.At(3, "0-1-90").DecideResolved(t))
}

func TestMarkOutlivesTheReuseOfItsGTID(t *testing.T) {
	w := MariaDB().Detached(3, "0-1-90")
	w.Cluster.Status.Divergence = []api.Divergence{{Instance: "c1-3", GTIDSet: "0-1-90..90", Count: 1}}
	wantMarks(t, w.DecideResolved(t), "c1-3 0-1-90..90 1")
}

// c1-2 wrote up to 0-2-50 as the primary. The current primary c1-1 is at 0-1-100.
func TestALocalWriteThatStopsTheApplierIsMarked(t *testing.T) {
	for name, c := range map[string]struct {
		executed, replicated string
		truncated, applying  bool
		want                 []string
	}{
		"after the handoff":           {executed: "0-2-61", replicated: "0-1-60", want: []string{"c1-2 0-2-61..61 1"}},
		"with a truncated GTID":       {executed: "0-2-50", replicated: "0-2-48", truncated: true, want: []string{"c1-2 0-2-49..50 2"}},
		"the applier may have run it": {executed: "0-2-50", replicated: "0-2-49", truncated: true, applying: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := MariaDB().At(2, c.executed)
			m := w.Inst(2).Report.MySQL
			m.Replicated, m.Replication.Received = Position(c.replicated), Position("0-1-100")
			if !c.applying {
				m.Replication.SQLRunning, m.Replication.SQLErrno = false, 1950
			}
			if c.truncated {
				m.NoteTruncation(Position("0-2-47"), Position("0-2-50"))
			}
			d := w.DecideResolved(t)
			wantMarks(t, d, c.want...)
			wantMarks(t, w.Apply(d).DecideResolved(t), c.want...)
		})
	}
}
