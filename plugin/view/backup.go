package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// BackupSummary is the backup part of a Cluster's status.
type BackupSummary struct {
	LastSuccessful *time.Time `json:"lastSuccessful"`
	LastVerified   *time.Time `json:"lastVerified"`
	// Archiving is "off", "on", "failing", or "unknown" before the primary has reported.
	Archiving    string                  `json:"archiving"`
	LastArchived *time.Time              `json:"lastArchived"`
	PendingFiles int32                   `json:"pendingFiles"`
	Recoverable  []api.RecoverableWindow `json:"recoverable"`
}

func backupSummary(c *api.Cluster) *BackupSummary {
	if !c.BackupStore().IsSet() {
		return nil
	}
	s := &BackupSummary{Archiving: unknown}
	switch archiving := meta.FindStatusCondition(c.Status.Conditions, api.ConditionContinuousArchiving); {
	case !c.Archiving().Enabled:
		s.Archiving = "off"
	case archiving == nil || archiving.Status == metav1.ConditionUnknown || archiving.Reason == api.ReasonArchiverStarting:
	case archiving.Status == metav1.ConditionTrue:
		s.Archiving = "on"
	default:
		s.Archiving = "failing"
	}
	if b := c.Status.Backup; b != nil {
		s.LastSuccessful, s.LastVerified, s.Recoverable = timeOf(b.LastSuccessful), timeOf(b.LastVerified), b.Recoverable
	}
	if a := c.Status.ContinuousArchiving; a != nil {
		s.LastArchived, s.PendingFiles = timeOf(a.LastArchivedTime), a.PendingFiles
	}
	return s
}

func timeOf(t *metav1.Time) *time.Time {
	if t == nil {
		return nil
	}
	return &t.Time
}

func (s Status) backupText(row rowFunc, now time.Time) {
	if r := s.Recovery; r != nil && r.EndTime != nil {
		row("Recovered", "to %s, from backup %s", Stamp(r.EndTime.Time), r.BackupID)
		if r.Warning != "" {
			row("", "%s", r.Warning)
		}
	}
	b := s.Backup
	if b == nil {
		row("Backup", "none, because spec.backup has no store")
		return
	}
	switch {
	case b.LastSuccessful == nil:
		row("Backup", "none yet: kubectl cnmsql backup %s", s.Cluster)
	case b.LastVerified == nil:
		row("Backup", "%s ago, never verified", since(b.LastSuccessful, now))
	default:
		row("Backup", "%s ago, verified %s ago", since(b.LastSuccessful, now), since(b.LastVerified, now))
	}
	archiving := b.Archiving
	if archiving != "off" && b.LastArchived != nil {
		archiving += ", last upload " + since(b.LastArchived, now) + " ago"
	}
	if b.PendingFiles > 0 {
		archiving += fmt.Sprintf(", binary logs pending: %d", b.PendingFiles)
	}
	row("Archiving", "%s", archiving)
	label := "Recoverable"
	for _, w := range b.Recoverable {
		to := "now"
		if w.To != nil {
			to = Stamp(w.To.Time)
		}
		row(label, "%s to %s", Stamp(w.From.Time), to)
		label = ""
	}
}

// Stamp is a time as targetTime takes it.
func Stamp(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// Bytes is a size in binary units.
func Bytes(n int64) string {
	if n < 1024 {
		return fmt.Sprintf("%d B", n)
	}
	size, units := float64(n)/1024, "KMGTPE"
	for ; size >= 1024; size /= 1024 {
		units = units[1:]
	}
	return fmt.Sprintf("%.1f %ciB", size, units[0])
}

// Progress is one line about a running Job.
func Progress(p api.JobProgress) string {
	text := p.Step
	switch {
	case p.TotalBytes > 0:
		text += fmt.Sprintf(": %s of %s (%d%%)", Bytes(p.Bytes), Bytes(p.TotalBytes), p.Percent)
	case p.Percent > 0:
		text += fmt.Sprintf(": %d%%", p.Percent)
	case p.Bytes > 0:
		text += ": " + Bytes(p.Bytes)
	}
	if p.SecondsLeft > 0 {
		text += ", about " + age(time.Duration(p.SecondsLeft)*time.Second) + " left"
	}
	return text
}

// BackupState is one line about a Backup: what it waits for, its progress, or its result.
func BackupState(b *api.Backup) string {
	switch st, c := b.Status, meta.FindStatusCondition(b.Status.Conditions, api.ConditionCompleted); {
	case st.Phase == api.BackupCompleted && b.IsLogical():
		return "completed (logical)"
	case st.Phase == api.BackupCompleted:
		return "completed"
	case st.Phase == api.BackupFailed:
		return join("failed", st.Error)
	case st.Progress != nil:
		return Progress(*st.Progress)
	case c != nil:
		return join(string(cmp.Or(st.Phase, api.BackupPending)), c.Message)
	default:
		return string(cmp.Or(st.Phase, api.BackupPending))
	}
}

// Backups are the Backup objects of one Cluster, oldest first.
type Backups struct {
	Cluster string   `json:"cluster"`
	Backups []Backup `json:"backups"`
}

// Backup is one Backup object.
type Backup struct {
	Name    string          `json:"name"`
	ID      string          `json:"id"`
	Phase   api.BackupPhase `json:"phase"`
	State   string          `json:"state"`
	Created time.Time       `json:"created"`
	// ConsistentAt is the point in time that the backup restores; nil until it has completed.
	ConsistentAt *time.Time `json:"consistentAt"`
	Size         int64      `json:"size"`
	// Type is what was stored. BaseBackupID and FullBecause are as in the status.
	Type         api.BackupType `json:"type,omitempty"`
	BaseBackupID string         `json:"baseBackupID,omitempty"`
	FullBecause  string         `json:"fullBecause,omitempty"`
	// VolumeSnapshot holds the data of a snapshot backup.
	VolumeSnapshot string `json:"volumeSnapshot,omitempty"`
	// KeptAs are the tiers of a long-term backup, separated by commas.
	KeptAs string `json:"keptAs,omitempty"`

	archive string
}

// NewBackups picks a Cluster's Backups from a list.
func NewBackups(cluster string, all []api.Backup) Backups {
	list := Backups{Cluster: cluster, Backups: []Backup{}}
	for _, b := range all {
		if b.Spec.Cluster.Name == cluster {
			list.Backups = append(list.Backups, Backup{
				Name: b.Name, ID: b.Status.BackupID, Phase: cmp.Or(b.Status.Phase, api.BackupPending), State: BackupState(&b),
				Created: b.CreationTimestamp.Time, ConsistentAt: micro(b.Status.ConsistentAt), Size: b.Status.Size,
				Type: b.Status.Type, BaseBackupID: b.Status.BaseBackupID, FullBecause: b.Status.FullBecause, VolumeSnapshot: snapshotOf(&b),
				KeptAs: strings.Join(b.Status.KeptAs, ","), archive: archiveOf(&b),
			})
		}
	}
	slices.SortStableFunc(list.Backups, func(a, b Backup) int { return a.Created.Compare(b.Created) })
	return list
}

// Text is the list as a table.
func (l Backups) Text(on Screen) string {
	if len(l.Backups) == 0 {
		return on.Fit(fmt.Sprintf("%s has no Backup objects; --store lists what the store holds\n", l.Cluster))
	}
	t := table{head: []string{"NAME", "ID", "AGE", "CONSISTENT AT", "SIZE", "STATE"}, spare: []string{"ID", "CONSISTENT AT"}, prose: 20}
	for _, b := range l.Backups {
		at, size := "-", "-"
		if b.ConsistentAt != nil {
			at, size = Stamp(*b.ConsistentAt), Bytes(b.Size)
		}
		t.row(b.Name, cmp.Or(b.ID, "-"), age(on.Now.Sub(b.Created)), at, size, strings.Join(strings.Fields(b.State+l.remark(b)), " "))
	}
	t.withKept(l.kept())
	var b strings.Builder
	t.write(&b, on.Width)
	return on.Fit(b.String())
}
