package configuration

import (
	"cmp"
	"context"
	"os"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

func (s *Subsystem) newTimeZoneLoader() *zoneLoader {
	return newZoneLoader(zoneOptions{
		Server: s.Server.SQL, Intent: s.TimeZoneIntent, Log: s.Log.WithName("time-zones"),
		SetGlobal: func(ctx context.Context, statement string) error {
			return s.Configurer.Reloader.Set(ctx, statement, "time_zone")
		},
	})
}

// NamedTimeZone returns the spec's default_time_zone if that needs the time zone tables.
func NamedTimeZone(c *api.Cluster) string {
	return mycnf.NamedTimeZone(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles)
}

// wantedTimeZone is the named default_time_zone of this instance's revision, if any.
func (s *Subsystem) wantedTimeZone() string {
	if c := s.Cluster(); c != nil {
		return NamedTimeZone(c.ForInstance(s.Instance))
	}
	return ""
}

// TimeZoneIntent returns what the loader of the time zone tables has to do now.
func (s *Subsystem) TimeZoneIntent() zoneIntent {
	c, r := s.Cluster(), s.Reports.Report()
	if c == nil || r.MySQL == nil || r.Provision != nil || r.Stopping {
		return zoneIntent{}
	}
	in := zoneIntent{Wanted: s.wantedTimeZone(), Primary: report.WritablePrimary(r) && !subsystem.PrimaryChanging(c)}
	// A rollout begins with the replicas, so the primary loads the tables before its own revision needs them.
	named := in.Wanted != "" || NamedTimeZone(c) != ""
	in.Load = c.Spec.MySQL.LoadsTimeZones() || named
	in.Once = c.Spec.MySQL.LoadTimeZones == nil && !named
	if in.Wanted != "" {
		// The drift watcher reports a my.cnf that cannot be read.
		text, _ := os.ReadFile(s.Configurer.File())
		in.Running = mycnf.NamedTimeZoneIn(string(text))
	}
	return in
}

// settingsReport adds the states of durability and of the time zone tables to the watcher's report.
func (s *Subsystem) settingsReport() *protocol.Settings {
	watched, others := s.Settings.Report(), slices.Concat(s.durability.Deviations(), s.timeZones.Deviations())
	if watched == nil || len(others) == 0 {
		return watched
	}
	out := *watched
	out.Deviations = slices.SortedStableFunc(slices.Values(slices.Concat(watched.Deviations, others)), func(a, b protocol.Deviation) int {
		return cmp.Compare(a.Variable, b.Variable)
	})
	return &out
}
