package manager

import (
	"cmp"
	"context"
	"os"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/internal/timezone/loader"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/protocol"
)

func (m *manager) newTimeZoneLoader() *loader.Loader {
	return loader.New(loader.Options{
		Server: m.server, Intent: m.timeZoneIntent, Log: m.log.WithName("time-zones"),
		SetGlobal: func(ctx context.Context, statement string) error {
			return m.configurer.Reloader.Set(ctx, statement, "time_zone")
		},
	})
}

func namedTimeZone(c *api.Cluster) string {
	return mycnf.NamedTimeZone(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles)
}

// wantedTimeZone is the named default_time_zone of this instance's revision, if any.
func (m *manager) wantedTimeZone() string {
	if c := m.watcher.Cluster(); c != nil {
		return namedTimeZone(c.ForInstance(m.Instance))
	}
	return ""
}

func (m *manager) timeZoneIntent() loader.Intent {
	c, r := m.watcher.Cluster(), m.reporter.Report()
	if c == nil || r.MySQL == nil || r.Provision != nil || r.Stopping {
		return loader.Intent{}
	}
	in := loader.Intent{Wanted: m.wantedTimeZone(), Primary: report.WritablePrimary(r) && !primaryChanging(c)}
	// A rollout begins with the replicas, so the primary loads the tables before its own revision needs them.
	in.Load = c.Spec.MySQL.LoadTimeZones || in.Wanted != "" || namedTimeZone(c) != ""
	if in.Wanted != "" {
		// The drift watcher reports a my.cnf that cannot be read.
		text, _ := os.ReadFile(m.configurer.File())
		in.Running = mycnf.NamedTimeZoneIn(string(text))
	}
	return in
}

// settingsReport adds the state of the time zone tables to the watcher's report.
func (m *manager) settingsReport() *protocol.Settings {
	s, missing := m.settings.Report(), m.timeZones.Deviations()
	if s == nil || len(missing) == 0 {
		return s
	}
	out := *s
	out.Deviations = slices.SortedStableFunc(slices.Values(slices.Concat(s.Deviations, missing)), func(a, b protocol.Deviation) int {
		return cmp.Compare(a.Variable, b.Variable)
	})
	return &out
}
