package view

import (
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	keptForWindow       = "recovery window"
	keptForDifferential = "differential"
)

// withKept inserts the column KEPT FOR before the last one. It needs a reason for each row, or none.
func (t *table) withKept(reasons []string) {
	if len(reasons) == 0 {
		return
	}
	at := len(t.head) - 1
	t.head = slices.Insert(t.head, at, "KEPT FOR")
	for i, reason := range reasons {
		t.rows[i] = slices.Insert(t.rows[i], at, reason)
	}
}

// archiveOf is the location of a completed Backup's archive; else empty.
func archiveOf(b *api.Backup) string {
	if b.Status.Phase != api.BackupCompleted {
		return ""
	}
	store, _, _ := strings.Cut(b.Status.DestinationPath, b.Status.ArchiveID)
	return store + b.Status.ArchiveID
}

// kept explains each Backup; nil without a long-term one.
func (l Backups) kept() (reasons []string) {
	var archive string
	needed := map[string]bool{}
	for _, b := range l.Backups {
		if needed[b.BaseBackupID] = true; b.KeptAs != "" {
			archive = b.archive
		}
	}
	if archive == "" {
		return nil
	}
	for _, b := range l.Backups {
		switch {
		case b.KeptAs != "":
			reasons = append(reasons, b.KeptAs)
		case b.archive != archive: // Retention does not apply to it.
			reasons = append(reasons, "-")
		case needed[b.ID]:
			reasons = append(reasons, keptForDifferential)
		default:
			reasons = append(reasons, keptForWindow)
		}
	}
	return reasons
}

// kept explains each stored backup; nil without a long-term one.
func (c Catalog) kept() (reasons []string) {
	longTerm := false
	for _, b := range c.Backups {
		var tiers []string
		for _, tier := range b.KeptAs {
			tiers, longTerm = append(tiers, string(tier)), true
		}
		switch {
		case len(tiers) > 0:
			reasons = append(reasons, strings.Join(tiers, ","))
		case b.Expired:
			reasons = append(reasons, keptForDifferential)
		default:
			reasons = append(reasons, keptForWindow)
		}
	}
	if !longTerm {
		return nil
	}
	return reasons
}
