package schedule

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

func stored(name, base string, at time.Time) *api.Backup {
	b := run(name, api.BackupCompleted, at)
	b.Status.Method, b.Status.Type, b.Status.BackupID, b.Status.BaseBackupID = api.BackupMethodClone, api.BackupFull, name, base
	if base != "" {
		b.Spec.Type, b.Status.Type = api.BackupDifferential, api.BackupDifferential
	}
	return b
}

// June 7 is a Sunday.
func TestTheFirstBackupAfterATimeOfFullScheduleIsFull(t *testing.T) {
	first := stored("first", "", day(2, 3))
	for _, tc := range []struct {
		name    string
		now     time.Time
		backups []*api.Backup
		want    api.BackupType
	}{
		{"before the first such time", day(2, 3), nil, api.BackupDifferential},
		{"on a weekday", day(6, 3), []*api.Backup{first}, api.BackupDifferential},
		{"at that time", day(7, 3), []*api.Backup{first, stored("d", "first", day(6, 3))}, api.BackupFull},
		{"after it was missed", day(9, 3), []*api.Backup{first}, api.BackupFull},
		{"after that backup failed", day(8, 3), []*api.Backup{first, run("sunday", api.BackupFailed, day(7, 3))}, api.BackupFull},
		{"after that backup", day(8, 3), []*api.Backup{first, stored("sunday", "", day(7, 3))}, api.BackupDifferential},
	} {
		s := nightly()
		s.now, s.backups, s.schedule.Spec.Type, s.schedule.Spec.FullSchedule = tc.now, tc.backups, api.BackupDifferential, "0 0 3 * * SUN"
		if d := decide(s); d.create == nil || d.create.Spec.Type != tc.want {
			t.Errorf("%s: got %+v, want %s", tc.name, d.create, tc.want)
		}
	}
}

func TestAnInvalidDifferentialScheduleCreatesNothing(t *testing.T) {
	for name, change := range map[string]func(*api.ScheduledBackupSpec){
		"five fields":               func(s *api.ScheduledBackupSpec) { s.FullSchedule = "0 3 * * SUN" },
		"fullSchedule without type": func(s *api.ScheduledBackupSpec) { s.Type, s.FullSchedule = "", "0 0 3 * * SUN" },
		"method logical":            func(s *api.ScheduledBackupSpec) { s.Method = api.BackupMethodLogical },
	} {
		s := nightly()
		s.schedule.Spec.Type = api.BackupDifferential
		change(&s.schedule.Spec)
		if d := decide(s); d.create != nil || d.status.Conditions[0].Reason != api.ReasonScheduleInvalid {
			t.Errorf("%s: got %+v", name, d)
		}
	}
}

func TestHistoryLimitsKeepTheFullBackupsThatAreNeeded(t *testing.T) {
	running := run("running", api.BackupRunning, day(5, 3))
	for _, tc := range []struct {
		name   string
		others []api.Backup
		want   []string
	}{
		{"no differential backup needs them", nil, []string{"old", "new"}},
		{"one of another schedule does", []api.Backup{*stored("manual", "old", day(1, 4))}, []string{"new"}},
		{"one is running", []api.Backup{*running}, []string{"old"}},
	} {
		s := nightly()
		s.schedule.Spec.SuccessfulBackupsHistoryLimit = new(int32(1))
		s.backups, s.differentials = []*api.Backup{stored("old", "", day(1, 3)), stored("new", "", day(2, 3)), stored("last", "other", day(3, 3))}, tc.others
		var got []string
		for _, b := range expired(s) {
			got = append(got, b.Name)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: deletes %v, want %v", tc.name, got, tc.want)
		}
	}
}
