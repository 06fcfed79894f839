package validate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

var backupPath = spec.Child("backup")

// backupConfiguration checks spec.backup. It may lack a store if it only has defaults for Backups that bring their own.
func backupConfiguration(c *api.Cluster) field.ErrorList {
	b := c.Spec.Backup
	if b == nil {
		return nil
	}
	errs := slices.Concat(
		period(backupPath.Child("retentionPolicy"), b.RetentionPolicy),
		jobTemplate(backupPath.Child("jobTemplate"), b.JobTemplate),
		verification(backupPath.Child("verification"), b.Verification),
		volumeSnapshot(backupPath.Child("volumeSnapshot"), b.VolumeSnapshot),
	)
	archives := b.ContinuousArchiving != nil && b.ContinuousArchiving.Enabled != nil && *b.ContinuousArchiving.Enabled
	if b.IsSet() || archives || b.Verifies() || b.RetentionPolicy != "" || b.LongTermRetention != nil || b.ReclaimPolicy == api.ReclaimDelete {
		errs = append(errs, store(c, backupPath, b.Store)...)
	}
	return errs
}

// archiving requires a binary log that is durable, readable and deterministic in replay.
func archiving(c *api.Cluster) field.ErrorList {
	if !c.Archiving().Enabled {
		return nil
	}
	m, path := &c.Spec.MySQL, spec.Child("mysql")
	var errs field.ErrorList
	if m.BinlogFormat != "ROW" {
		errs = append(errs, field.Invalid(path.Child("binlogFormat"), m.BinlogFormat,
			"continuous archiving needs ROW: set it to ROW, or set spec.backup.continuousArchiving.enabled: false"))
	}
	own := mycnf.Archiving{Enabled: true, MaxBinlogSize: int64(c.Archiving().MaxBinlogSizeMB) << 20}
	for _, p := range own.Conflicts(m.Parameters, nil) {
		errs = append(errs, field.Invalid(path.Child("parameters").Key(p.Key), m.Parameters[p.Key], p.Reason+": "+p.Remedy))
	}
	for _, p := range own.Conflicts(nil, m.AdditionalConfigFiles) {
		errs = append(errs, field.Invalid(path.Child("additionalConfigFiles"), p.Key, p.Reason+": "+p.Remedy))
	}
	return errs
}

func period(path *field.Path, p api.Period) field.ErrorList {
	if _, err := p.Duration(); err != nil {
		return field.ErrorList{field.Invalid(path, string(p), err.Error())}
	}
	return nil
}

func verification(path *field.Path, v *api.BackupVerification) field.ErrorList {
	if v == nil {
		return nil
	}
	var errs field.ErrorList
	if v.Schedule != "" {
		errs = cronExpression(path.Child("schedule"), v.Schedule)
	}
	for i, query := range v.SQL {
		if strings.Trim(query, "; \t\r\n") == "" {
			errs = append(errs, field.Invalid(path.Child("sql").Index(i), query, "is empty: remove it"))
		}
	}
	return errs
}

func cronExpression(path *field.Path, expression string) field.ErrorList {
	if _, err := schedule.Parse(expression, ""); err != nil {
		return field.ErrorList{field.Invalid(path, expression, err.Error())}
	}
	return nil
}

// jobTemplate refuses what would make the API server reject the Job or its Pod.
func jobTemplate(path *field.Path, t *api.JobTemplate) field.ErrorList {
	if t == nil {
		return nil
	}
	errs := slices.Concat(
		atLeastASecond(path.Child("deadline"), t.Deadline),
		labels(path.Child("nodeSelector"), t.NodeSelector),
		metadata(path, &api.EmbeddedMetadata{Labels: t.Labels, Annotations: t.Annotations}),
		podAffinity(path.Child("affinity"), t.Affinity),
		scratchVolume(path.Child("scratch"), t.Scratch),
	)
	if t.TTL != nil && t.TTL.Duration < 0 {
		errs = append(errs, field.Invalid(path.Child("ttl"), t.TTL.Duration.String(), "must not be negative: use a duration such as 24h"))
	}
	if t.Resources != nil {
		errs = append(errs, requirements(path.Child("resources"), t.Resources)...)
	}
	if t.PriorityClassName != "" {
		errs = append(errs, named(path.Child("priorityClassName"), t.PriorityClassName)...)
	}
	for i := range t.Tolerations {
		errs = append(errs, toleration(path.Child("tolerations").Index(i), &t.Tolerations[i])...)
	}
	if _, set := t.Labels[api.LabelCluster]; set {
		errs = append(errs, field.Forbidden(path.Child("labels").Key(api.LabelCluster), "marks a Pod as an instance: remove it"))
	}
	return errs
}

func atLeastASecond(path *field.Path, d *metav1.Duration) field.ErrorList {
	if d != nil && d.Duration < time.Second {
		return field.ErrorList{field.Invalid(path, d.Duration.String(), "must be at least 1s: use a duration such as 24h")}
	}
	return nil
}

func podAffinity(path *field.Path, a *corev1.Affinity) field.ErrorList {
	if a == nil {
		return nil
	}
	var errs field.ErrorList
	if n := a.NodeAffinity; n != nil {
		errs = nodes(path.Child("nodeAffinity"), n)
	}
	if p := a.PodAffinity; p != nil {
		errs = append(errs, neighbours(path.Child("podAffinity"), p.RequiredDuringSchedulingIgnoredDuringExecution, p.PreferredDuringSchedulingIgnoredDuringExecution)...)
	}
	if p := a.PodAntiAffinity; p != nil {
		errs = append(errs, neighbours(path.Child("podAntiAffinity"), p.RequiredDuringSchedulingIgnoredDuringExecution, p.PreferredDuringSchedulingIgnoredDuringExecution)...)
	}
	return errs
}

func scratchVolume(path *field.Path, s *api.ScratchVolume) field.ErrorList {
	if s == nil {
		return nil
	}
	var errs field.ErrorList
	if s.Size != nil && s.Size.Cmp(smallest) < 0 {
		errs = append(errs, field.Invalid(path.Child("size"), s.Size.String(), "cannot hold a copy of the data: set a size "+
			"with a unit, such as 10Gi"))
	}
	if s.StorageClass != nil && *s.StorageClass != "" {
		errs = append(errs, named(path.Child("storageClass"), *s.StorageClass)...)
	}
	return errs
}

func backupWithoutStore(c *api.Cluster) string {
	if b := c.Spec.Backup; b == nil || b.IsSet() {
		return ""
	}
	return "spec.backup: has no store, so only Backups with their own objectStore can run. Set objectStore or volumeStore"
}

// archivingRuledOut refuses a setting that would silently keep a store from implying archiving.
func archivingRuledOut(c *api.Cluster) field.ErrorList {
	obstacle := c.ArchivingObstacle()
	if obstacle == "" || !c.BackupStore().IsSet() {
		return nil
	}
	if a := c.Spec.Backup.ContinuousArchiving; a != nil && a.Enabled != nil {
		return nil
	}
	return field.ErrorList{field.Required(spec.Child("backup", "continuousArchiving", "enabled"), obstacle+" in spec.mysql rules out "+
		"continuous archiving, so a recovery would end at the last backup: remove it, or write continuousArchiving: {enabled: false}")}
}

func longTermWithoutWindow(c *api.Cluster) string {
	if b := c.Resolved().Spec.Backup; b == nil || b.LongTermRetention == nil || b.RetentionPolicy != "" {
		return ""
	}
	return "spec.backup.longTermRetention: every backup and binary log is kept, because nothing says when they expire. Set retentionPolicy, such as 30d"
}

// releasedLongTerm warns of each count that falls.
func releasedLongTerm(before, after *api.Cluster) (warnings []string) {
	counts := func(c *api.Cluster) []*int32 {
		if b := c.Spec.Backup; b != nil && b.LongTermRetention != nil {
			return []*int32{b.LongTermRetention.Weekly, b.LongTermRetention.Monthly, b.LongTermRetention.Yearly}
		}
		return nil
	}
	was, is := counts(before), counts(after)
	for i, tier := range []string{"weekly", "monthly", "yearly"} {
		if was != nil && is != nil && was[i] != nil && is[i] != nil && *is[i] < *was[i] {
			warnings = append(warnings, fmt.Sprintf("spec.backup.longTermRetention.%s: falls from %d to %d, "+
				"so the next retention run expires the older backups permanently. To keep them, set it back now", tier, *was[i], *is[i]))
		}
	}
	return warnings
}

func ignoredXtrabackupOptions(c *api.Cluster) string {
	if b := c.Spec.Backup; b == nil || len(b.XtrabackupOptions) == 0 {
		return ""
	}
	if isMariaDB(c) {
		return "spec.backup.xtrabackupOptions: is ignored, because the operator sets the options of mariadb-backup. Remove it"
	}
	return "spec.backup.xtrabackupOptions: is ignored, because backups use the clone plugin. Remove it"
}

func insecureBackupStore(c *api.Cluster) string {
	return insecureStore(backupPath.Child("objectStore"), c.BackupStore().ObjectStore)
}
