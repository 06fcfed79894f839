package format_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
)

func parse(t *testing.T, text string) gtid.Set {
	t.Helper()
	s, err := gtid.ParseAny(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// forked has server 1 up to 100, server 2 up to 150, and server 1 again.
func forked(t *testing.T) format.LineTimeline {
	t.Helper()
	return format.LineTimeline{
		{Generation: 1, ServerID: 1, Handoff: parse(t, "0-7-10")},
		{Generation: 2, ServerID: 2, Handoff: parse(t, "0-1-100")},
		{Generation: 3, ServerID: 1, Handoff: parse(t, "0-2-150")},
	}
}

func TestNamesAreThoseInStoredArchives(t *testing.T) {
	const want = "6d617269-0000-0000-0000-0001633e7bbb:11-100,6d617269-0000-0000-0000-00021ec6423b:101-120," +
		"6d617269-0000-0000-0000-000700000000:1-10"
	if got := forked(t)[:2].History(parse(t, "0-2-120")).String(); got != want {
		t.Errorf("got %s", got)
	}
}

func TestWhatIsNotOnTheCurrentBranch(t *testing.T) {
	timeline := forked(t)
	current := timeline.Primary(parse(t, "0-1-200,4-1-3"))
	for name, c := range map[string]struct {
		set  gtid.Set
		want string
	}{
		"an earlier point":               {timeline.History(parse(t, "0-2-120")), ""},
		"before the timeline":            {timeline.History(parse(t, "0-9-5")), ""},
		"a dead branch":                  {timeline.History(parse(t, "0-2-155")), "0-2-151..155"},
		"an unknown server":              {timeline.History(parse(t, "0-9-160")), "0-9-151..160"},
		"a client's own server ID":       {timeline.Primary(parse(t, "0-9-160")), ""},
		"a dead backup with a live GTID": {timeline.Backup(parse(t, "0-1-170"), timeline[:1]), "0-1-101..170"},
		"a live backup with that GTID":   {timeline.Backup(parse(t, "0-1-170"), timeline[2:]), ""},
		"a backup across a failover":     {timeline.Backup(parse(t, "0-2-140"), timeline[:1]), ""},
		"a backup across a failback":     {timeline.Backup(parse(t, "0-1-170"), timeline[:2]), ""},
		"that with a pruned timeline":    {timeline.Backup(parse(t, "0-1-170"), timeline[1:2]), ""},
		"a backup of a lagging replica":  {timeline.Backup(parse(t, "0-1-90"), timeline[:2]), ""},
		"a backup before the failback":   {timeline.Backup(parse(t, "0-1-120"), timeline[:2]), "0-1-101..120"},
	} {
		if got := format.PositionText(c.set.Minus(current)); got != c.want || c.set.IsEmpty() {
			t.Errorf("%s: got %q of %s, want %q", name, got, c.set, c.want)
		}
	}
	if got := format.PlainPosition(current).String(); got != "0-1-200,4-1-3" {
		t.Errorf("the position is %s", got)
	}
}

func TestAHandoffWithALocalWriteKeepsTheSharedHistory(t *testing.T) {
	timeline := format.LineTimeline{forked(t)[0], {Generation: 2, ServerID: 2, Handoff: parse(t, "0-1-1..100,0-2-101..101")}}
	if got := format.PositionText(timeline[:1].History(parse(t, "0-1-105")).Minus(timeline.Primary(parse(t, "0-2-110")))); got != "0-1-101..105" {
		t.Errorf("got %s", got)
	}
}

func TestExtendIgnoresPruningAndSurvivesALostStatus(t *testing.T) {
	all := forked(t)
	restarted := format.LineTimeline{{Generation: 1, ServerID: 1, Handoff: parse(t, "0-1-180")}}
	if a, b := all[:2].Extend(all[1:]), all.Extend(all[:1]); len(a) != 3 || len(b) != 3 {
		t.Errorf("got %v and %v", a, b)
	}
	if !all.Extend(restarted).Primary(parse(t, "0-1-190")).Contains(all.Primary(parse(t, "0-1-180"))) {
		t.Error("the history from before the status was lost is on another branch")
	}
}

func TestMySQLSetsAreUnchanged(t *testing.T) {
	s := parse(t, "11111111-1111-1111-1111-111111111111:1-5")
	line := format.LineOf(s)
	for i, got := range []gtid.Set{format.LineTimeline{}.History(s), line.Select(s), line.Last(s), line.Before(s, s), format.LineNumbers(s), format.PlainPosition(s)} {
		if !got.Equal(s) {
			t.Errorf("%d: got %s", i, got)
		}
	}
}

// Each primary continues a prefix of its predecessor's history. Names are given at once, and compared at the end.
func TestNamesAgreeWithExplicitHistories(t *testing.T) {
	type transaction struct {
		gtid string
		name gtid.Set
	}
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		var timeline format.LineTimeline
		var live []transaction
		var all gtid.Set
		for generation := range int64(8) {
			live = slices.Clip(live[:len(live)-r.IntN(min(len(live), 4)+1)])
			e := gtid.TimelineEntry{Generation: generation + 1, ServerID: 1 + r.Uint32N(3)}
			if len(live) > 0 {
				e.Handoff = parse(t, live[len(live)-1].gtid)
			}
			timeline = append(timeline, e)
			for range r.IntN(4) {
				text := fmt.Sprintf("0-%d-%d", e.ServerID, len(live)+1)
				history := timeline.Primary(parse(t, text))
				name := format.LineOf(history).Last(parse(t, text))
				if name.Count() != 1 || all.Contains(name) {
					t.Fatalf("seed %d: %s is named %s, after %s", seed, text, name, all)
				}
				live, all = append(live, transaction{text, name}), all.Union(name)
				var want gtid.Set
				for _, x := range live {
					want = want.Union(x.name)
				}
				if !history.Equal(want) {
					t.Fatalf("seed %d: %s under %v is %s, want %s", seed, text, timeline, history, want)
				}
			}
		}
	}
}
