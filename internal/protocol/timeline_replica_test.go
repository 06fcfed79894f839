package protocol

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// standby has the server IDs 501 to 503, and never had writes of its own.
func standby() *api.ClusterStatus {
	return &api.ClusterStatus{
		InstanceNames: []string{"b-1", "b-2", "b-3"}, CurrentPrimary: "b-2", CurrentPrimaryServerUUID: "502", CurrentPrimaryGeneration: 2,
		PromotionGTIDExecuted: "0-7-40", Replica: &api.ReplicaStatus{State: api.ReplicaFollowing},
	}
}

// demoted failed over from 501 to 502 at number 50, and stopped its writes at 100.
func demoted() *api.ClusterStatus {
	s := standby()
	s.PromotionGTIDExecuted, s.Replica.FinalGTIDSet = "0-501-50", "0-502-100"
	s.MariaDBTimeline = []api.TimelineEntry{
		{Generation: 1, Instance: "b-1", ServerID: 501}, {Generation: 2, Instance: "b-2", ServerID: 502, Handoff: "0-501-50"},
	}
	return s
}

func promoted(s *api.ClusterStatus, at string) *api.ClusterStatus {
	s.Replica.State, s.Replica.PromotedGTIDSet, s.Replica.PromotedGeneration = api.ReplicaPromoted, at, s.CurrentPrimaryGeneration
	return s
}

func resolved(t *testing.T, timeline gtid.Timeline, text string) gtid.Set {
	t.Helper()
	set, err := timeline.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return set
}

func TestReplicaClusterComparesMariaDBPositions(t *testing.T) {
	for _, c := range []struct {
		name                    string
		status                  *api.ClusterStatus
		instance, primary, more string
	}{
		{"behind across a failover of the source", standby(), "0-7-90", "0-8-120", ""},
		{"ahead across a failover of the source", standby(), "0-8-120", "0-7-90", "0-8-91..120"},
		{"several domains", standby(), "0-7-90,4-9-12", "0-8-120,4-7-10", "4-9-11..12"},
		{"local write", standby(), "0-503-91", "0-8-120", "0-503-91"},
		{"local write in another domain", standby(), "0-7-90,3-501-1", "0-8-120", "3-501-1"},
		{"absent since before the demotion", demoted(), "0-501-30", "0-8-120", ""},
		{"at the final position", demoted(), "0-502-100", "0-8-120", ""},
		{"diverged before the demotion", demoted(), "0-501-53", "0-8-120", "0-501-51..53"},
		{"local write after the demotion", demoted(), "0-502-101", "0-8-120", "0-502-101..101"},
		{"source forked before the demotion", demoted(), "0-502-100", "0-8-95", "0-502-51..100"},
		{"promoted, instance behind", promoted(standby(), "0-8-120"), "0-7-90", "0-502-130", ""},
		{"promoted, instance has what was lost", promoted(standby(), "0-8-120"), "0-8-122", "0-502-130", "0-8-121..122"},
		{"promoted again, absent throughout", promoted(demoted(), "0-8-120"), "0-502-80", "0-502-130", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			timeline := TimelineOf(c.status)
			instance := resolved(t, timeline, c.instance)
			more := instance.Minus(resolved(t, timeline, c.primary))
			if more.String() != c.more {
				t.Errorf("the instance has %q more than the primary, want %q", more, c.more)
			}
			if instance.String() != c.instance || !resolved(t, timeline, more.String()).Equal(more) {
				t.Errorf("%s or %s changes when it is written and read", c.instance, more)
			}
		})
	}
}

func TestReplicaOfDemotedPrimaryReceivesTheSourcesTransactions(t *testing.T) {
	timeline, position := TimelineOf(demoted()), resolved(t, gtid.NewTimeline(), "0-8-125").Position()
	m := &MySQL{ServerUUID: "503", Executed: position, Replicated: position, Replication: &Replication{SourceUUID: "502", Received: position}}
	if errant := m.Resolved(timeline).Errant(timeline, resolved(t, timeline, "0-8-120"), "502"); !errant.IsEmpty() {
		t.Errorf("errant: %s", errant)
	}
}

func TestPromotionStartsNewTimeline(t *testing.T) {
	s := demoted()
	s.CurrentPrimaryGeneration = 3
	if got := TimelineEntries(s); !slices.Equal(got, demoted().MariaDBTimeline) || len(TimelineOf(s).Entries()) != 2 {
		t.Errorf("a failover in a replica cluster changed the entries to %v", got)
	}

	s = promoted(demoted(), "0-8-120")
	want := []api.TimelineEntry{{Generation: 2, Instance: "b-2", ServerID: 502, Handoff: "0-8-120"}}
	if s.MariaDBTimeline = TimelineEntries(s); !slices.Equal(s.MariaDBTimeline, want) {
		t.Errorf("after the promotion: %v, want %v", s.MariaDBTimeline, want)
	}
	if TimelineOf(s).Extends(TimelineOf(demoted())) {
		t.Error("sets from before the promotion must be resolved again")
	}

	s.CurrentPrimary, s.CurrentPrimaryServerUUID, s.CurrentPrimaryGeneration, s.PromotionGTIDExecuted = "b-3", "503", 3, "0-502-130"
	want = append(want, api.TimelineEntry{Generation: 3, Instance: "b-3", ServerID: 503, Handoff: "0-502-130"})
	if got := TimelineEntries(s); !slices.Equal(got, want) {
		t.Errorf("after the next failover: %v, want %v", got, want)
	}
}
