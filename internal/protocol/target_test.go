package protocol

import (
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestARecoveryTargetIsParsedOrRefusedWithItsField(t *testing.T) {
	const server = "11111111-0000-0000-0000-000000000000"
	got, err := TargetText{Time: "2026-03-01T15:30:00.25+01:00"}.Parse()
	if err != nil || got.Kind != TargetTime || !got.Time.Equal(time.Date(2026, 3, 1, 14, 30, 0, 25e7, time.UTC)) {
		t.Errorf("a time with a zone gave %+v, %v", got, err)
	}
	got, err = TargetText{GTID: server + ":1-5,\n" + flavor.HeartbeatSource + ":1-99"}.Parse()
	if err != nil || got.GTIDs.String() != server+":1-5" {
		t.Errorf("a pasted gtid_executed gave %+v, %v", got, err)
	}
	for text, field := range map[TargetText]string{
		{Time: "2026-03-01 14:30:00"}:               "targetTime:",
		{GTID: "42"}:                                "targetGTID:",
		{BeforeGTID: server + ":1-2"}:               "targetBeforeGTID:",
		{BeforeGTID: flavor.HeartbeatSource + ":1"}: "targetBeforeGTID:",
		{GTID: server + ":1", Immediate: true}:      "set only one",
	} {
		if _, err := text.Parse(); err == nil || !strings.HasPrefix(err.Error(), field) {
			t.Errorf("%+v gave %v, want an error that begins with %q", text, err, field)
		}
	}
}
