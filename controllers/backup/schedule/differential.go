package schedule

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup"
)

// indexDifferential has the Backups with type differential, by Cluster name.
const indexDifferential = "scheduledbackup.differential"

func differentialOf(o client.Object) []string {
	if b, ok := o.(*api.Backup); ok && b.Spec.Type == api.BackupDifferential {
		return []string{b.Spec.Cluster.Name}
	}
	return nil
}

// differentials lists those of a schedule's Cluster. Another schedule or a user may have created them.
func (r *reconciler) differentials(ctx context.Context, sb *api.ScheduledBackup) ([]api.Backup, error) {
	var list api.BackupList
	err := r.client.List(ctx, &list, client.InNamespace(sb.Namespace), client.MatchingFields{indexDifferential: sb.Spec.Cluster.Name}, client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, fmt.Errorf("listing the differential Backups of Cluster %s: %w", sb.Spec.Cluster.Name, err)
	}
	return list.Items, nil
}

// newestFull is the schedule's newest completed full Backup; nil without one.
func (s snapshot) newestFull() (newest *api.Backup) {
	for _, b := range s.backups {
		if backup.IsFull(b) && (newest == nil || newest.CreationTimestamp.Before(&b.CreationTimestamp)) {
			newest = b
		}
	}
	return newest
}

// nextType is the type of the Backup that is created now. After a time of fullSchedule it is full until one has completed.
func (s snapshot) nextType() api.BackupType {
	spec := &s.schedule.Spec
	if spec.FullSchedule == "" {
		return spec.Type
	}
	since := s.schedule.CreationTimestamp.Time
	if full := s.newestFull(); full != nil {
		since = full.CreationTimestamp.Time
	}
	// decide has refused an invalid expression.
	if cron, err := schedule.Parse(spec.FullSchedule, spec.TimeZone); err == nil && lastSlot(cron, since, s.now).IsZero() {
		return spec.Type
	}
	return api.BackupFull
}

// withoutBases removes from expired Backups the full ones that a differential Backup needs, or is about to need.
func (s snapshot) withoutBases(expired []*api.Backup) []*api.Backup {
	needed, upcoming := map[string]bool{}, s.schedule.Spec.Type == api.BackupDifferential
	for i := range s.differentials {
		if b := &s.differentials[i]; b.DeletionTimestamp == nil {
			needed[b.Status.BaseBackupID], upcoming = true, upcoming || !b.Status.Phase.Finished()
		}
	}
	newest := s.newestFull()
	return slices.DeleteFunc(expired, func(b *api.Backup) bool {
		return backup.IsFull(b) && (needed[b.Status.BackupID] || upcoming && b == newest)
	})
}
