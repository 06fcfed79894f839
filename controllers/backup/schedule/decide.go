package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

// snapshot is everything that a decision depends on.
type snapshot struct {
	now      time.Time
	schedule *api.ScheduledBackup
	// cluster is nil if there is none or it is being deleted.
	cluster *api.Cluster
	// backups are those of this schedule and its Cluster that are not being deleted. They must not be changed.
	backups []*api.Backup
	// differentials are all of the Cluster's Backups with that type. They must not be changed either.
	differentials []api.Backup
}

// decision is the next status, which is written only after create has been created.
type decision struct {
	create *api.Backup
	status api.ScheduledBackupStatus
}

// decide leaves lastCheckTime behind while it cannot create a Backup. The slots since then give one run when it can.
func decide(s snapshot) decision {
	sb := s.schedule
	d := decision{status: *sb.Status.DeepCopy()}
	d.status.NextScheduleTime = nil
	cron, err := parse(sb)
	if err != nil {
		return d.with(s, api.ReasonScheduleInvalid, err.Error())
	}
	if sb.Spec.Suspend {
		return d.with(s, api.ReasonScheduleSuspended, "spec.suspend is true")
	}
	now := s.now.Truncate(time.Second)
	if next := cron.Next(now); !next.IsZero() {
		d.status.NextScheduleTime = new(metav1.NewTime(next))
	}
	if reason, message := clusterUnavailable(s); reason != "" {
		return d.with(s, reason, message)
	}
	checked := cmp.Or(sb.Status.LastCheckTime, &sb.CreationTimestamp).Time
	slot := lastSlot(cron, checked, now)
	if slot.IsZero() && sb.Spec.Immediate && sb.Status.LastScheduleTime == nil {
		slot = sb.CreationTimestamp.Time
	}
	if slot.IsZero() && s.superseded(s.last()) {
		slot = sb.Status.LastScheduleTime.Add(time.Second) // the same run, under another name
	}
	if !slot.IsZero() {
		exists, unfinished := s.find(backupName(sb, slot))
		if !exists && unfinished != "" {
			return d.with(s, api.ReasonSchedulePreviousRunning, fmt.Sprintf("Backup %s has not finished; the next one follows it%s", unfinished, backup.Obstacle(s.last())))
		}
		if !exists {
			d.create = newBackup(sb, s.cluster, slot)
			d.create.Spec.Type = s.nextType()
		}
		d.status.LastScheduleTime = new(metav1.NewTime(slot))
	}
	// A check time in the future means that the clock was set back; keeping it would stop the schedule until then.
	if !slot.IsZero() || sb.Status.LastCheckTime == nil || checked.After(now) {
		d.status.LastCheckTime = new(metav1.NewTime(now))
	}
	return d.with(s, api.ReasonScheduleActive, "Backups are created as scheduled"+backup.Obstacle(s.last()))
}

// parse repeats the checks of the webhook, which is optional.
func parse(sb *api.ScheduledBackup) (schedule.Schedule, error) {
	if problems := validate.ScheduledBackup(sb); len(problems) > 0 {
		return schedule.Schedule{}, problems.ToAggregate()
	}
	return schedule.Parse(sb.Spec.Schedule, sb.Spec.TimeZone)
}

func (d decision) with(s snapshot, reason, message string) decision {
	condition := metav1.Condition{
		Type: api.ConditionScheduled, Status: metav1.ConditionFalse, Reason: reason, Message: message,
		ObservedGeneration: s.schedule.Generation, LastTransitionTime: metav1.NewTime(s.now),
	}
	if reason == api.ReasonScheduleActive {
		condition.Status = metav1.ConditionTrue
	}
	meta.SetStatusCondition(&d.status.Conditions, condition)
	return d
}

func clusterUnavailable(s snapshot) (reason, message string) {
	c, name := s.cluster, s.schedule.Spec.Cluster.Name
	switch {
	case c == nil:
		return api.ReasonBackupClusterNotFound, fmt.Sprintf("Cluster %s does not exist in this namespace, or is being deleted; create it, or correct spec.cluster", name)
	case !c.BackupStore().IsSet():
		return string(protocol.CauseStoreMisconfigured),
			fmt.Sprintf("Cluster %s has no backup store; set its spec.backup.objectStore or spec.backup.volumeStore", name)
	case c.Hibernated():
		return api.ReasonHibernated, fmt.Sprintf("Cluster %s is hibernated", name)
	case c.Spec.Bootstrap != nil && c.Spec.Bootstrap.Recovery != nil && !c.Established():
		return api.ReasonBackupClusterRecovering, fmt.Sprintf("Cluster %s is being recovered", name)
	}
	return "", ""
}

// lastSlot is the last slot in (after, now], or zero. It bisects, because millions of slots may have been missed.
func lastSlot(cron schedule.Schedule, after, now time.Time) time.Time {
	due := func(second int64) bool {
		next := cron.Next(time.Unix(second, 0))
		return !next.IsZero() && !next.After(now)
	}
	low, high := after.Unix(), now.Unix()
	if !due(low) {
		return time.Time{}
	}
	for high-low > 1 {
		if middle := low + (high-low)/2; due(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	return cron.Next(time.Unix(low, 0))
}

// find reports whether a Backup of this name exists, and names an unfinished one.
func (s snapshot) find(name string) (exists bool, unfinished string) {
	for _, b := range s.backups {
		exists = exists || b.Name == name
		if !b.Status.Phase.Finished() && !s.superseded(b) {
			unfinished = max(unfinished, b.Name)
		}
	}
	return exists, unfinished
}

// last is the Backup of the last slot; an empty one if there is none.
func (s snapshot) last() *api.Backup {
	if slot := s.schedule.Status.LastScheduleTime; slot != nil {
		name := backupName(s.schedule, slot.Time)
		if i := slices.IndexFunc(s.backups, func(b *api.Backup) bool { return b.Name == name }); i >= 0 {
			return s.backups[i]
		}
	}
	return &api.Backup{}
}

// superseded reports whether a Backup has not started, and has a jobTemplate that the schedule no longer has. It is
// replaced, because its spec is immutable and it blocks all other Backups.
func (s snapshot) superseded(b *api.Backup) bool {
	return backup.AwaitsJob(b) && !equality.Semantic.DeepEqual(b.Spec.JobTemplate, s.schedule.Spec.JobTemplate)
}

func backupName(sb *api.ScheduledBackup, slot time.Time) string {
	return sb.Name + "-" + slot.UTC().Format("20060102150405")
}

func newBackup(sb *api.ScheduledBackup, c *api.Cluster, slot time.Time) *api.Backup {
	b := &api.Backup{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: sb.Namespace, Name: backupName(sb, slot), Labels: map[string]string{api.LabelScheduledBackup: sb.Name},
		},
		Spec: api.BackupSpec{BackupOptions: *sb.Spec.BackupOptions.DeepCopy()},
	}
	owner := metav1.OwnerReference{APIVersion: api.GroupVersion.String(), Controller: new(true)}
	switch sb.Spec.BackupOwnerReference {
	case api.BackupOwnerNone:
		return b
	case api.BackupOwnerCluster:
		owner.Kind, owner.Name, owner.UID = "Cluster", c.Name, c.UID
	default:
		owner.Kind, owner.Name, owner.UID = "ScheduledBackup", sb.Name, sb.UID
	}
	b.OwnerReferences = []metav1.OwnerReference{owner}
	return b
}
