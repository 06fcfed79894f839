package provision

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/backup/scratch"
	"cnmsql.co/operator/internal/shortlist"
	"cnmsql.co/operator/internal/sqlconn"
)

// holdEvents disables the scheduled events that would run on the primary, and returns a warning if there are any. The
// status is part of the data, so it also holds on replicas, and after a restart or a failover.
func holdEvents(ctx context.Context, s *scratch.Server, d *flavor.Dialect) (warning string, err error) {
	events, err := activeEvents(ctx, s, d)
	if err != nil || len(events) == 0 {
		return "", err
	}
	if err := s.Exec(ctx, flavor.CreateHeartbeatDatabase, flavor.DropHeldEvents, flavor.CreateHeldEvents); err != nil {
		return "", err
	}
	names := make([]string, len(events))
	for i, e := range events {
		names[i] = e["db"] + "." + e["name"]
		enable, session := d.Events.Enable(e["db"], e["name"], e["definer"]), d.Events.Session(e["client"], e["collation_name"])
		// An altered event takes on the session's character sets.
		var disable string
		err := s.Session.QueryRowContext(ctx, d.Events.InCharacterSet(strings.TrimSuffix(enable, "ENABLE")+"DISABLE", e["client"])).Scan(&disable)
		if err != nil {
			return "", fmt.Errorf("%s: %w", names[i], err)
		}
		resume := enable + ";"
		if !strings.ContainsFunc(enable, func(r rune) bool { return r > unicode.MaxASCII }) {
			resume = session + "; " + resume + " " + flavor.ResetNames + ";"
		}
		record := flavor.InsertHeldEvent(i+1, e["db"], e["name"], resume)
		if err := s.Exec(ctx, session, disable, flavor.ResetNames, record); err != nil {
			return "", fmt.Errorf("%s: %w", names[i], err)
		}
	}
	return fmt.Sprintf("Recovery disabled scheduled events, because one may repeat what you are undoing: %s. "+
		"To resume them, run the statements that SELECT resume FROM %s returns.", shortlist.Of(names), flavor.HeldEvents), nil
}

// activeEvents are the enabled events, and the replicated ones that the source's primary had not recorded as disabled.
func activeEvents(ctx context.Context, s *scratch.Server, d *flavor.Dialect) ([]map[string]string, error) {
	events, err := s.Rows(ctx, flavor.DescribeEvents)
	if err != nil || len(events) == 0 {
		return nil, err
	}
	record, err := s.Rows(ctx, d.Events.ReadRecord)
	if n := sqlconn.Errno(err); err != nil && n != flavor.ErrnoUnknownDatabase && n != flavor.ErrnoNoSuchTable {
		return nil, err
	}
	var disabled [][2]string
	if len(record) > 0 && json.Unmarshal([]byte(record[0]["events"]), &disabled) != nil {
		disabled = nil // Every replicated event is then held.
	}
	return slices.DeleteFunc(events, func(e map[string]string) bool {
		replicated := flavor.EventReplicated(e["status"]) && !slices.Contains(disabled, [2]string{e["db"], e["name"]})
		return !flavor.EventEnabled(e["status"]) && !replicated
	}), nil
}
