package protocol

import (
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/gtid"
)

// TargetText is a recovery target as a user writes it: the fields of bootstrap.recovery.recoveryTarget.
type TargetText struct {
	Time, GTID, BeforeGTID string
	Immediate              bool
}

// Parse checks the target. Without any field it is the latest point. Errors name the field.
func (t TargetText) Parse() (Target, error) {
	given := 0
	for _, set := range []bool{t.Time != "", t.GTID != "", t.BeforeGTID != "", t.Immediate} {
		if set {
			given++
		}
	}
	switch {
	case given > 1:
		return Target{}, errors.New("set only one of targetTime, targetGTID, targetBeforeGTID and targetImmediate")
	case t.Immediate:
		return Target{Kind: TargetImmediate}, nil
	case t.Time != "":
		at, err := time.Parse(time.RFC3339Nano, t.Time)
		if err != nil {
			return Target{}, fmt.Errorf("targetTime: %q is not an RFC 3339 time with a time zone, such as 2026-03-01T14:30:00Z", t.Time)
		}
		return Target{Kind: TargetTime, Time: at.UTC()}, nil
	case t.GTID != "":
		set, err := parseTargetGTIDs("targetGTID", t.GTID)
		return Target{Kind: TargetGTID, GTIDs: set}, err
	case t.BeforeGTID != "":
		set, err := parseTargetGTIDs("targetBeforeGTID", t.BeforeGTID)
		if err == nil && set.Count() != 1 {
			err = fmt.Errorf("targetBeforeGTID: %q names %d transactions; give one, such as <server UUID>:42", t.BeforeGTID, set.Count())
		}
		return Target{Kind: TargetBeforeGTID, GTIDs: set}, err
	}
	return Target{Kind: TargetLatest}, nil
}

// parseTargetGTIDs drops heartbeat writes, which are not archived, so that a pasted gtid_executed is a valid target.
func parseTargetGTIDs(field, text string) (gtid.Set, error) {
	set, err := gtid.Parse(text)
	if err != nil {
		return gtid.Set{}, fmt.Errorf("%s: %w; use the form <server UUID>:<number>", field, err)
	}
	if set = set.WithoutSource(flavor.HeartbeatSource); set.IsEmpty() {
		return gtid.Set{}, fmt.Errorf("%s: %q names no archived transaction (heartbeat writes are not archived); give a client's GTID", field, text)
	}
	return set, nil
}
