package protocol

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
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
		target := Target{Kind: TargetBeforeGTID, GTIDs: set}
		return target, cmp.Or(err, target.checkOne(t.BeforeGTID))
	}
	return Target{Kind: TargetLatest}, nil
}

// IsPosition reports whether the target is stated in MariaDB's GTIDs.
func (t Target) IsPosition() bool {
	return !t.GTIDs.IsEmpty() && !strings.Contains(t.GTIDs.String(), ":")
}

func (t Target) checkOne(text string) error {
	switch {
	case t.IsPosition() && strings.Contains(text, ","):
		return fmt.Errorf("targetBeforeGTID: %q names several transactions; give one, such as 0-1-42", text)
	case !t.IsPosition() && t.GTIDs.Count() != 1:
		return fmt.Errorf("targetBeforeGTID: %q names %d transactions; give one, such as <server UUID>:42", text, t.GTIDs.Count())
	}
	return nil
}

// parseTargetGTIDs drops heartbeat writes, which are not archived, so that a pasted gtid_executed is a valid target.
func parseTargetGTIDs(field, text string) (gtid.Set, error) {
	if position, err := gtid.ParseMariaDB(text); err == nil && !position.IsEmpty() {
		return position, nil
	}
	set, err := gtid.Parse(text)
	if err != nil {
		return gtid.Set{}, fmt.Errorf("%s: %w; use the form <server UUID>:<number>, or <domain>-<server ID>-<number> on MariaDB", field, err)
	}
	if set = set.WithoutSource(flavor.HeartbeatSource); set.IsEmpty() {
		return gtid.Set{}, fmt.Errorf("%s: %q names no archived transaction (heartbeat writes are not archived); give a client's GTID", field, text)
	}
	return set, nil
}
