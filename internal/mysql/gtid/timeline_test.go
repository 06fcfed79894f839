package gtid_test

import (
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/gtid"
)

func TestTheZeroTimelineLeavesMySQLSetsUnchanged(t *testing.T) {
	const first, second = "11111111-1111-1111-1111-111111111111", "22222222-2222-2222-2222-222222222222"
	const text = first + ":1-5:tag:2," + second + ":7"
	var timeline gtid.Timeline
	set, err := timeline.Parse(text)
	if err != nil || timeline.Resolve(set).String() != text {
		t.Fatalf("got %s, %v; want %s", set, err, text)
	}
	if got := timeline.BySource(set, second).String(); got != second+":7" {
		t.Errorf("BySource: got %s", got)
	}
	if _, err := timeline.Parse("0-1-5"); err == nil {
		t.Error("a MariaDB position was accepted as a MySQL set")
	}
}

// timelineOf reads entries such as "2@0-1-218": server 2 was promoted at that position.
func timelineOf(t *testing.T, entries ...string) gtid.Timeline {
	t.Helper()
	timeline := gtid.NewTimeline()
	for n, text := range entries {
		server, handoff, _ := strings.Cut(text, "@")
		id, _ := gtid.ParseServerID(server)
		timeline = timeline.Append(gtid.TimelineEntry{Generation: int64(n + 1), ServerID: id, Handoff: unresolved(t, handoff)})
	}
	return timeline
}

func unresolved(t *testing.T, text string) gtid.Set {
	t.Helper()
	s, err := gtid.ParseAny(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestTheTimelineFindsWhatAPrimaryLacks(t *testing.T) {
	failover := []string{"1@0-9-100", "2@0-1-218"}
	for name, c := range map[string]struct {
		entries                  []string
		replica, primary, errant string
		count                    uint64
		proven                   bool
	}{
		"a forked former primary":        {failover, "0-1-220", "0-2-300", "0-1-219..220", 2, false},
		"a replica at the handoff":       {failover, "0-1-218", "0-2-300", "", 0, true},
		"a replica behind the handoff":   {failover, "0-1-150", "0-2-300", "", 0, true},
		"a replica ahead of the report":  {failover, "0-2-305", "0-2-300", "0-2-301..305", 5, true},
		"restored history":               {failover, "0-7-50", "0-2-300", "", 0, false},
		"the restored position":          {failover, "0-9-100", "0-2-300", "", 0, true},
		"its number from another server": {failover, "0-8-100", "0-2-300", "0-8-100..100", 1, false},
		"a fork of a pruned entry":       {[]string{"2@0-1-218"}, "0-1-220", "0-2-300", "0-1-219..220", 2, false},
		"a server that was no primary":   {failover, "0-3-221", "0-2-300", "0-3-219..221", 3, false},
		"another domain":                 {failover, "0-1-218,5-1-2", "0-2-300", "5-1-2", 2, false},
		"a fork before a failback":       {[]string{"1@", "2@0-1-218", "1@0-2-250"}, "0-1-220", "0-1-300", "0-1-219..220", 2, false},
		"a loss of two generations":      {[]string{"1@", "2@0-1-218", "3@0-1-210"}, "0-2-220", "0-3-300", "0-1-211..218,0-2-219..220", 10, false},
		"an external source":             {failover, "0-2-300,1-99-50", "0-2-300,1-99-60", "", 0, false},
		"no entries, one server":         {nil, "0-1-5", "0-1-9", "", 0, false},
		"no entries, two servers":        {nil, "0-1-5", "0-2-9", "0-1-5", 5, false},
	} {
		timeline := timelineOf(t, c.entries...)
		replica := timeline.Resolve(unresolved(t, c.replica))
		errant := replica.Minus(timeline.Resolve(unresolved(t, c.primary)))
		if errant.String() != c.errant || errant.Count() != c.count || timeline.Proves(replica) != c.proven {
			t.Errorf("%s: errant %q (%d), proven %t", name, errant, errant.Count(), timeline.Proves(replica))
		}
		if replica.String() != c.replica || replica.Position().String() != c.replica {
			t.Errorf("%s: %s is printed as %s and %s", name, c.replica, replica, replica.Position())
		}
	}
}

func TestWritesOnAReplicaAreCountedFromWhatItApplied(t *testing.T) {
	timeline := timelineOf(t, "1@", "2@0-1-218")
	for _, c := range []struct{ server, executed, applied, forked string }{
		{"3", "0-3-403", "0-2-400", "0-3-401..403"},
		{"1", "0-1-403", "0-2-400", "0-1-401..403"},
		{"1", "0-1-220", "", "0-1-219..220"},
		{"2", "0-2-403", "0-1-218", ""},
		{"3", "0-99-403", "0-99-403", ""},
	} {
		executed := timeline.ResolveReplica(c.server, unresolved(t, c.executed), unresolved(t, c.applied), unresolved(t, "0-2-500"))
		if got := timeline.Forked(executed).String(); got != c.forked {
			t.Errorf("%+v: forked %q", c, got)
		}
		// If its loss is accepted and it is promoted, it must still have its own handoff.
		next := timeline.Append(gtid.TimelineEntry{Generation: 3, ServerID: 4, Handoff: unresolved(t, executed.String())})
		if c.forked != "" && !next.Resolve(unresolved(t, c.executed)).Equal(executed) {
			t.Errorf("%+v: the handoff %s resolves differently", c, executed)
		}
	}
}

func TestAGTIDThatMayBeReusedIsNoEvidence(t *testing.T) {
	timeline := timelineOf(t, "1@", "2@0-1-218", "1@0-1-218", "3@0-1-230")
	for text, want := range map[string]bool{"0-1-218": true, "0-1-219": false, "0-3-231": false} {
		if got := timeline.Inherited(timeline.Resolve(unresolved(t, text))); got != want {
			t.Errorf("%s: inherited %t", text, got)
		}
	}
	failback := timelineOf(t, "1@", "2@0-1-218", "1@0-2-250")
	for text, want := range map[string]bool{"0-1-219": false, "0-2-240": true, "0-1-260": true, "0-99-260": true} {
		if got := failback.CouldSend("1", failback.Resolve(unresolved(t, text))); got != want {
			t.Errorf("%s: could be sent %t", text, got)
		}
	}
	if got := failback.BySource(failback.Resolve(unresolved(t, "0-1-260")), "1").String(); got != "0-1-251..260" {
		t.Errorf("BySource: %s", got)
	}
}

func TestPruneKeepsWhatPositionsNeed(t *testing.T) {
	timeline := timelineOf(t, "1@", "2@0-1-10,1-1-5", "3@0-2-20,1-1-5")
	for keep, want := range map[string]int{
		"0-3-21,1-1-5": 1, "0-2-20,1-1-5": 2, "0-1-10,1-1-5": 3, "0-3-21,1-1-4": 3, "0-1-25,1-1-5": 3, "": 3,
	} {
		pruned, truncated := timeline.Prune(unresolved(t, "0-3-30,1-1-5"), unresolved(t, keep))
		if got := len(pruned.Entries()); got != want || truncated || pruned.Extends(timeline) != (want == 3) {
			t.Errorf("keeping %q: %d entries, truncated %t", keep, got, truncated)
		}
	}
	long := timelineOf(t, slices.Repeat([]string{"1@"}, gtid.MaxTimelineEntries+2)...)
	pruned, truncated := long.Prune(gtid.Set{})
	if entries := pruned.Entries(); !truncated || len(entries) != gtid.MaxTimelineEntries || entries[0].Generation != 3 {
		t.Errorf("%d entries, truncated %t", len(entries), truncated)
	}
}

func TestMalformedRangesAreRefused(t *testing.T) {
	for _, text := range []string{"0-1-5..4", "0-1-0..4", "0-1..4", "0-1-5..", "0-1-5..6..7", "0-1-1..9223372036854775807"} {
		if s, err := gtid.ParseAny(text); err == nil {
			t.Errorf("%q was read as %s", text, s)
		}
	}
}
