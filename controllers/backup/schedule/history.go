package schedule

import (
	"cmp"
	"math"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// expired returns the Backups beyond the schedule's history limits and retention period, and superseded ones, oldest first.
// A long-term Backup stays.
func expired(s snapshot) []*api.Backup {
	spec := &s.schedule.Spec
	retention, err := spec.RetentionPolicy.Duration()
	if err != nil {
		return nil // decide reports it; nothing is deleted on a guess
	}
	limit := map[api.BackupPhase]int32{
		api.BackupCompleted: *cmp.Or(spec.SuccessfulBackupsHistoryLimit, new(int32(math.MaxInt32))),
		api.BackupFailed:    *cmp.Or(spec.FailedBackupsHistoryLimit, new(api.DefaultFailedBackupsHistoryLimit)),
	}
	newestFirst := slices.Clone(s.backups)
	slices.SortFunc(newestFirst, func(a, b *api.Backup) int {
		return cmp.Or(b.CreationTimestamp.Compare(a.CreationTimestamp.Time), cmp.Compare(b.Name, a.Name))
	})
	var out []*api.Backup
	seen := map[api.BackupPhase]int32{}
	for _, b := range newestFirst {
		phase := b.Status.Phase
		seen[phase]++
		if s.superseded(b) {
			out = append(out, b)
		}
		if !phase.Finished() || len(b.Status.KeptAs) > 0 || phase == api.BackupCompleted && seen[phase] == 1 {
			continue
		}
		age := s.now.Sub(cmp.Or(b.Status.StoppedAt, &b.CreationTimestamp).Time)
		if seen[phase] > limit[phase] || retention > 0 && age > retention {
			out = append(out, b)
		}
	}
	slices.Reverse(out)
	return s.withoutBases(out)
}
