package protocol

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/gtid"
)

func TestWhatThePrimaryCommittedOrSentIsNotErrant(t *testing.T) {
	const primary, own, foreign = "aaaaaaaa-0000-4000-8000-000000000001", "aaaaaaaa-0000-4000-8000-000000000002", "ffffffff-0000-4000-8000-000000000009"
	set := func(text string) gtid.Set {
		s, err := gtid.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	for _, tc := range []struct{ name, executed, received, source, errant string }{
		{"it lacks something", primary + ":1-90", "", primary, ""},
		{"the primary was read before it", primary + ":1-105", primary + ":50-105", primary, ""},
		{"a transaction of its own", primary + ":1-100," + own + ":1", primary + ":50-100", primary, own + ":1"},
		{"a log was replayed through the primary", primary + ":1-100," + foreign + ":1-7", foreign + ":1-9", primary, ""},
		{"through another server", primary + ":1-100," + foreign + ":1-7", foreign + ":1-9", own, foreign + ":1-9"},
		{"its source has not answered yet", primary + ":1-100", foreign + ":1-9", "", foreign + ":1-9"},
	} {
		m := &MySQL{Executed: set(tc.executed), Replication: &Replication{Received: set(tc.received), SourceUUID: tc.source}}
		if got := m.Errant(gtid.Timeline{}, set(primary+":1-100"), primary); !got.Equal(set(tc.errant)) {
			t.Errorf("%s: %s", tc.name, got)
		}
	}
	if got := (&MySQL{Executed: set(own + ":1")}).Errant(gtid.Timeline{}, gtid.Set{}, ""); !got.Equal(set(own + ":1")) {
		t.Errorf("of a primary that is not known: %s", got)
	}
}
