package gtid_test

import (
	"testing"

	"cnmsql.co/operator/instance/gtid"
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
