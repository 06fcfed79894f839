package semisync

import (
	"errors"
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// granted is a raise from one acknowledgement to two that was announced and that the primary has granted.
func granted(t *testing.T) Facts {
	t.Helper()
	f := healthy(t)
	two(&f, 1, 2)
	f.Cluster.ResourceVersion = "7"
	d := Decide(f)
	f.Memory, f.Cluster.Status.SemiSync, f.Cluster.ResourceVersion = d.Granted(), d.Status, "8"
	return f
}

func TestEventsJustBeforeARaiseIsPublished(t *testing.T) {
	for name, tc := range map[string]struct {
		meanwhile func(*Facts)
		effective int32
		announced string
		asked     int
	}{
		"nothing happens":                    {func(*Facts) {}, 2, "", 0},
		"another operator has withdrawn it":  {func(f *Facts) { f.Cluster.Status.SemiSync.Raise = nil }, 1, "8", 2},
		"and announced it again":             {func(f *Facts) { f.Cluster.Status.SemiSync.Raise.ID = "other" }, 1, "other", 2},
		"the operator restarts":              {func(f *Facts) { f.Memory = Memory{} }, 1, "7", 2},
		"and has not queried every instance": {func(f *Facts) { f.Memory, f.Unasked = Memory{}, true; delete(f.Reports, "c1-3") }, 1, "7", 2},
		"a replica is lost":                  {func(f *Facts) { delete(f.Reports, "c1-3") }, 1, "", 1},
		"the primary is lost":                {func(f *Facts) { delete(f.Reports, "c1-1") }, 1, "", 0},
		"a busy primary's report is older than the request": {func(f *Facts) {
			m := f.Reports["c1-1"].MySQL
			m.SemiSync.WaitFor, m.Executed = 1, set(t, "1-200")
		}, 1, "7", 2},
	} {
		f := granted(t)
		f.Memory, f.asked = Decide(f).Memory, true
		f.Reports["c1-1"].Sequence++
		tc.meanwhile(&f)
		d, asked := Decide(f), 0
		if d.Settings != nil {
			asked = d.Settings.WaitFor
		}
		status := api.ClusterStatus{SemiSync: d.Status}
		if d.Status.Effective != tc.effective || status.AcksRaise().ID != tc.announced || asked != tc.asked {
			t.Errorf("%s: effective %d, announced %+v, asked for %d", name, d.Status.Effective, status.AcksRaise(), asked)
		}
	}
}

// It is not enough that the primary already waits for two: it may be about to apply an earlier request for one.
func TestRaiseIsStoredThenGrantedThenPublished(t *testing.T) {
	s, m, reconcile := newBench(t, func(f *Facts) { two(f, 1, 2) })
	passes := func() *api.ClusterStatus {
		t.Helper()
		for range 3 {
			m.reports["c1-1"].Sequence++
			if _, err := reconcile(); !errors.Is(err, m.refuse) {
				t.Fatalf("error %v, want %v", err, m.refuse)
			}
		}
		c := &api.Cluster{}
		if err := s.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "c1"}, c); err != nil {
			t.Fatal(err)
		}
		return &c.Status
	}
	m.refuse = errors.New("busy with another request")
	if got := passes(); got.Acknowledgements() != 1 || got.AcksRaise().To != 2 || !slices.Equal(m.written, []int{1, 1, 1}) {
		t.Errorf("not granted: %+v, asked after %v writes", got.SemiSync, m.written)
	}
	m.refuse, m.calls = nil, nil
	if got := passes(); got.Acknowledgements() != 2 || got.SemiSync.Raise != nil || len(m.calls) != 1 {
		t.Errorf("granted: %+v, asked %v", got.SemiSync, m.calls)
	}
}

func TestRaiseWaitsUntilReplicasHoldEarlierCommits(t *testing.T) {
	f := granted(t)
	primary := f.Reports["c1-1"]
	step := func(what string, effective int32, waits bool) {
		t.Helper()
		d := Decide(f)
		if d.Status.Effective != effective || (d.raising != nil) != waits {
			t.Fatalf("%s: effective %d, waits %v", what, d.Status.Effective, d.raising != nil)
		}
		f.raising, f.Cluster.Status.SemiSync = d.raising, d.Status
	}
	step("first seen", 1, true)
	step("the same report again", 1, true)
	primary.Sequence = 11
	step("the report was not queried, and may predate a request for another count", 1, true)
	if doubted := f.Doubted(); !slices.Equal(doubted, []string{"c1-1"}) {
		t.Errorf("asks %v", doubted)
	}
	f.asked, primary.MySQL.Executed = true, set(t, "1-120")
	step("no replica holds it yet", 1, true)
	f.Reports["c1-2"].MySQL.Replication.Received = set(t, "91-130")
	primary.Sequence, primary.MySQL.Executed = 12, set(t, "1-200")
	step("one holds it", 1, true)
	f.Reports["c1-3"].MySQL.Replication.Received = set(t, "91-119")
	step("the other holds nearly all of it", 1, true)
	f.Reports["c1-3"].MySQL.Replication.Received = set(t, "91-120")
	step("both hold what was committed at that moment", 2, false)
	step("later", 2, false)
}

func TestPrimarysResponseOverridesOlderReports(t *testing.T) {
	f := granted(t)
	late := f.Reports["c1-1"]
	f.raising = Decide(f).raising
	late.Sequence++
	answer := healthy(t).Reports["c1-1"]
	answer.Sequence, answer.MySQL.SemiSync.WaitFor = late.Sequence+1, 1
	f.Answered(f.Doubted(), map[string]*protocol.Report{"c1-1": answer})
	if d := Decide(f); d.Status.Effective != 1 || d.raising != nil {
		t.Errorf("the primary waits for one acknowledgement; effective %d, raising %v", d.Status.Effective, d.raising)
	}
}

// The primary may have committed without acknowledgements since the raise began.
func TestRaiseNeedsContinuousObservationAndConfirmation(t *testing.T) {
	for name, tc := range map[string]struct {
		away      time.Duration
		asked     bool
		effective int32
	}{
		"observed and confirmed": {protocol.WatchHeartbeat, true, 2},
		"no response":            {protocol.WatchHeartbeat, false, 1},
		"the operator stalled":   {Freshness + time.Second, true, 1},
	} {
		f := granted(t)
		f.raising = Decide(f).raising
		f.raising.read = true
		f.Now, f.asked = f.Now.Add(tc.away), tc.asked
		if got := Decide(f).Status.Effective; got != tc.effective {
			t.Errorf("%s: effective %d, want %d", name, got, tc.effective)
		}
	}
}

func TestRaiseRestartsWithAnotherPrimary(t *testing.T) {
	f := granted(t)
	f.raising = &raise{generation: 2, boot: "b1", waitFor: 2, read: true}
	if d := Decide(f); d.Status.Effective != 1 || d.raising == nil || d.raising.generation != 3 || d.raising.read {
		t.Errorf("a raise of another generation was taken for this one: %+v", d.raising)
	}
	f.raising = &raise{generation: 3, boot: "b0", waitFor: 2, read: true}
	if d := Decide(f); d.Status.Effective != 1 {
		t.Error("a raise of another server process was taken for this one")
	}
}
