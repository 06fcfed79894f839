package schedule

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
)

func day(d, hour int) time.Time { return time.Date(2026, time.June, d, hour, 0, 0, 0, time.UTC) }

// nightly is a schedule for 03:00 that was created at noon on the 1st, seen at 04:00 on the 2nd.
func nightly() snapshot {
	sb := &api.ScheduledBackup{ObjectMeta: metav1.ObjectMeta{Name: "nightly", UID: "schedule", CreationTimestamp: metav1.NewTime(day(1, 12))}}
	sb.Spec.Cluster.Name, sb.Spec.Schedule = "c1", "0 0 3 * * *"
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c1", UID: "cluster"}}
	c.Spec.Instances, c.Spec.Storage.Size, c.Spec.ImageName = 1, resource.MustParse("1Gi"), "mysql:8.4"
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "nfs"}}}
	return snapshot{now: day(2, 4), schedule: sb, cluster: c}
}

func run(name string, phase api.BackupPhase, at time.Time) *api.Backup {
	return &api.Backup{ObjectMeta: metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.NewTime(at)}, Status: api.BackupStatus{Phase: phase}}
}

func created(d decision) string {
	if d.create == nil {
		return ""
	}
	return strings.TrimPrefix(d.create.Name, "nightly-")
}

func TestAScheduleCreatesAtMostOneBackup(t *testing.T) {
	const active, invalid = api.ReasonScheduleActive, api.ReasonScheduleInvalid
	cron := func(expression string) func(*snapshot) {
		return func(s *snapshot) { s.schedule.Spec.Schedule = expression }
	}
	for _, tc := range []struct {
		name, creates, reason string
		next                  time.Time
		change                func(*snapshot)
	}{
		{"before the first slot", "", active, day(2, 3), func(s *snapshot) { s.now = day(2, 2) }},
		{"at the slot", "20260602030000", active, day(3, 3), func(s *snapshot) { s.now = day(2, 3) }},
		{"after three days of downtime", "20260605030000", active, day(6, 3), func(s *snapshot) { s.now = day(5, 4) }},
		{"every second, after a year", "20270602040000", active, day(367, 4).Add(time.Second), func(s *snapshot) {
			s.schedule.Spec.Schedule, s.now = "* * * * * *", day(367, 4)
		}},
		{"in a time zone", "20260602010000", active, day(3, 1), func(s *snapshot) { s.schedule.Spec.TimeZone = "Europe/Berlin" }},
		{"immediate", "20260601120000", active, day(2, 3), func(s *snapshot) { s.schedule.Spec.Immediate, s.now = true, day(1, 12) }},
		{"the slot's Backup exists and the status write was lost", "", active, day(3, 3), func(s *snapshot) {
			s.backups = []*api.Backup{run("nightly-20260602030000", "", day(2, 3))}
		}},
		{"the previous run is unfinished", "", api.ReasonSchedulePreviousRunning, day(3, 3), func(s *snapshot) {
			s.backups = []*api.Backup{run("earlier", api.BackupPending, day(1, 13))}
		}},
		{"the previous run failed", "20260602030000", active, day(3, 3), func(s *snapshot) {
			s.backups = []*api.Backup{run("earlier", api.BackupFailed, day(1, 13))}
		}},
		{"suspended", "", api.ReasonScheduleSuspended, time.Time{}, func(s *snapshot) { s.schedule.Spec.Suspend = true }},
		{"no Cluster", "", api.ReasonBackupClusterNotFound, day(3, 3), func(s *snapshot) { s.cluster = nil }},
		{"no store", "", "StoreMisconfigured", day(3, 3), func(s *snapshot) { s.cluster.Spec.Backup = nil }},
		{"hibernated", "", api.ReasonHibernated, day(3, 3), func(s *snapshot) {
			s.cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue}}
		}},
		{"recovering", "", api.ReasonBackupClusterRecovering, day(3, 3), func(s *snapshot) {
			s.cluster.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{}}
		}},
		{"February 30", "", invalid, time.Time{}, cron("0 0 0 30 2 *")},
		{"five fields", "", invalid, time.Time{}, cron("0 3 * * *")},
		{"five fields, weekly", "", invalid, time.Time{}, cron("0 1 * * 0")},
		{"a zero interval", "", invalid, time.Time{}, cron("@every 0s")},
		{"an unknown zone", "", invalid, time.Time{}, func(s *snapshot) { s.schedule.Spec.TimeZone = "Mars/Olympus" }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := nightly()
			tc.change(&s)
			d := decide(s)
			if created(d) != tc.creates || d.status.Conditions[0].Reason != tc.reason {
				t.Errorf("creates %q with %+v", created(d), d.status.Conditions)
			}
			if next := d.status.NextScheduleTime; next.IsZero() != tc.next.IsZero() || next != nil && !next.Time.Equal(tc.next) {
				t.Errorf("next run %v, want %v", next, tc.next)
			}
			s.schedule.Status, s.now = d.status, s.now.Add(time.Millisecond)
			if again := decide(s); again.create != nil || fmt.Sprint(again.status) != fmt.Sprint(d.status) {
				t.Errorf("a second pass creates %q and gives %v after %v", created(again), again.status, d.status)
			}
		})
	}
}

func TestResumingGivesOneCatchUpRun(t *testing.T) {
	s := nightly()
	var runs []string
	for d := 2; d <= 6; d++ {
		for _, hour := range []int{4, 5, 6} {
			s.now = day(d, hour)
			s.schedule.Spec.Suspend = s.now.After(day(2, 5)) && s.now.Before(day(5, 5))
			next := decide(s)
			if s.schedule.Status = next.status; next.create != nil {
				runs = append(runs, created(next))
			}
		}
	}
	if want := []string{"20260602030000", "20260605030000", "20260606030000"}; !slices.Equal(runs, want) {
		t.Errorf("runs %v, want %v", runs, want)
	}
}

func TestAClockThatWasSetBackDoesNotStopTheSchedule(t *testing.T) {
	s := nightly()
	s.schedule.Status.LastCheckTime = new(metav1.NewTime(day(400, 0)))
	s.schedule.Status, s.now = decide(s).status, day(3, 4)
	if got := created(decide(s)); got != "20260603030000" {
		t.Errorf("creates %q", got)
	}
}

func TestTheLastSlotIsTheOneThatSteppingFinds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cron, err := schedule.Parse(rapid.SampledFrom([]string{"0 30 2 * * *", "7 */20 * * * *", "*/20 0 3 * * 0"}).Draw(t, "cron"), "Europe/Berlin")
		if err != nil {
			t.Fatal(err)
		}
		after := day(1, 0).Add(time.Duration(rapid.IntRange(0, 365*86400).Draw(t, "after")) * time.Second)
		now := after.Add(time.Duration(rapid.IntRange(-10, 10*86400).Draw(t, "missed")) * time.Second)
		var want time.Time
		for slot := cron.Next(after); !slot.After(now); slot = cron.Next(slot) {
			want = slot
		}
		if got := lastSlot(cron, after, now); !got.Equal(want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

func TestABackupGetsTheOwnerThatTheScheduleAsksFor(t *testing.T) {
	for owner, want := range map[api.BackupOwner]string{"": "schedule", api.BackupOwnerCluster: "cluster", api.BackupOwnerNone: ""} {
		s, got := nightly(), ""
		s.schedule.Spec.BackupOwnerReference = owner
		for _, ref := range decide(s).create.OwnerReferences {
			got += string(ref.UID)
		}
		if got != want {
			t.Errorf("%q: owned by %q", owner, got)
		}
	}
}

func TestLimitsKeepUnfinishedBackupsAndTheNewestCompletedOne(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*api.ScheduledBackupSpec)
		want   string
	}{
		"defaults":      {func(*api.ScheduledBackupSpec) {}, ""},
		"two completed": {func(s *api.ScheduledBackupSpec) { s.SuccessfulBackupsHistoryLimit = new(int32(2)) }, "c1"},
		"no completed":  {func(s *api.ScheduledBackupSpec) { s.SuccessfulBackupsHistoryLimit = new(int32(0)) }, "c1 c2"},
		"one failed":    {func(s *api.ScheduledBackupSpec) { s.FailedBackupsHistoryLimit = new(int32(1)) }, "f1"},
		"seven days":    {func(s *api.ScheduledBackupSpec) { s.RetentionPolicy = "7d" }, "c1 c2 f1"},
		"a bad period":  {func(s *api.ScheduledBackupSpec) { s.RetentionPolicy = "soon" }, ""},
	} {
		s := nightly()
		s.now, s.backups = day(20, 0), []*api.Backup{
			run("f2", api.BackupFailed, day(19, 0)), run("c1", api.BackupCompleted, day(2, 0)), run("c3", api.BackupCompleted, day(4, 0)),
			run("c2", api.BackupCompleted, day(3, 0)), run("f1", api.BackupFailed, day(5, 0)), run("running", api.BackupRunning, day(1, 0)),
		}
		yearly := run("yearly", api.BackupCompleted, day(1, 0))
		yearly.Status.KeptAs, s.backups = []string{"yearly"}, append(s.backups, yearly)
		tc.change(&s.schedule.Spec)
		var got []string
		for _, b := range expired(s) {
			got = append(got, b.Name)
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: deletes %v, want %q", name, got, tc.want)
		}
	}
}

// pile is a schedule with 20,000 Backups.
func pile() snapshot {
	const n, failed = 20_000, 1000
	s := nightly()
	s.schedule.Spec.RetentionPolicy = "7d"
	for i := range n {
		b := run(fmt.Sprint(i), api.BackupCompleted, s.now.Add(-time.Duration(i)*time.Hour))
		if i < failed {
			b.Status.Phase, b.CreationTimestamp.Time = api.BackupFailed, s.now.Add(-time.Duration(i)*time.Second)
		} else {
			b.CreationTimestamp.Time = b.CreationTimestamp.Add(failed * time.Hour)
		}
		s.backups = append(s.backups, b)
	}
	return s
}

func TestAPileOfTwentyThousandBackupsShrinksToTheLimits(t *testing.T) {
	s := pile()
	if kept, want := len(s.backups)-len(expired(s)), 7*24+1+int(api.DefaultFailedBackupsHistoryLimit); kept != want {
		t.Errorf("keeps %d, want %d", kept, want)
	}
}

func BenchmarkPassOverTwentyThousandBackups(b *testing.B) {
	s := pile()
	b.ReportAllocs()
	for b.Loop() {
		decide(s)
		expired(s)
	}
}

func TestACorrectedTemplateReplacesOnlyABackupThatHasNotStarted(t *testing.T) {
	wrong := &api.JobTemplate{PriorityClassName: "absent"}
	for _, tc := range []struct {
		reason   string
		template *api.JobTemplate
		replaced bool
	}{{api.ReasonBackupJobPending, nil, true}, {api.ReasonBackupJobPending, wrong, false}, {api.ReasonBackupRunning, nil, false}} {
		s := nightly()
		s.schedule.Spec.JobTemplate = wrong
		first := decide(s)
		first.create.Status = api.BackupStatus{Phase: api.BackupRunning, Conditions: []metav1.Condition{{Type: api.ConditionCompleted, Reason: tc.reason}}}
		s.schedule.Status, s.backups, s.schedule.Spec.JobTemplate = first.status, []*api.Backup{first.create}, tc.template
		d := decide(s)
		if (d.create != nil) != tc.replaced || slices.Contains(expired(s), first.create) != tc.replaced {
			t.Errorf("%+v: created %q, deleted %d", tc, created(d), len(expired(s)))
		}
		if s.schedule.Status = d.status; decide(s).create != nil {
			t.Errorf("%+v: the next pass creates another Backup", tc)
		}
	}
}
