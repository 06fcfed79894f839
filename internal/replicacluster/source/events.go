package source

import (
	"context"
	"database/sql"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/text/shortlist"
)

// Events are the scheduled events of a source. A replica cannot tell which of its replicated events are enabled there.
type Events struct {
	// Managed is true for an instance of a Cluster, which replicates a record of its events. Enabled is then not read.
	Managed bool
	// Enabled has the schema and the name of each enabled event that the account can see.
	Enabled [][2]string
	// SchedulerOff is true if the source runs none of them.
	SchedulerOff bool
}

// ReadEvents returns the source's scheduled events.
func ReadEvents(ctx context.Context, db *sql.DB) (Events, error) {
	s, err := connect(ctx, db)
	if err != nil {
		return Events{}, err
	}
	defer s.close()
	v, err := s.variables(ctx, "socket", "ssl_ca", "event_scheduler")
	if err != nil || managed(v) {
		return Events{Managed: err == nil}, err
	}
	rows, err := s.rows(ctx, s.dialect.Events.List)
	events := Events{SchedulerOff: v["event_scheduler"] != "ON"}
	for _, row := range rows {
		if flavor.EventEnabled(row["STATUS"]) {
			events.Enabled = append(events.Enabled, [2]string{row["EVENT_SCHEMA"], row["EVENT_NAME"]})
		}
	}
	return events, err
}

func (s *session) dormantEvents(ctx context.Context, v variables) ([]string, error) {
	if managed(v) && s.dialect.Events.StartScheduler != "" {
		return nil, nil // Its manager switches the scheduler with the role.
	}
	names, err := s.column(ctx, "SELECT CONCAT(EVENT_SCHEMA, '.', EVENT_NAME) FROM information_schema.EVENTS"+
		" WHERE STATUS = 'ENABLED' AND @@global.event_scheduler <> 'ON' ORDER BY 1")
	if denied(err) {
		return nil, nil
	}
	return names, err
}

func dormantEvents(names []string, want Requirements) problems {
	if len(names) == 0 {
		return nil
	}
	return warn(api.ReasonSourceSettings, "The source's event scheduler is off, so these enabled events stay disabled after %s: %s. "+
		"The condition %s then shows how to resume them.", want.milestone(), shortlist.Of(names), api.ConditionEventsResumed)
}
