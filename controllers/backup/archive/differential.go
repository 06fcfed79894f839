package archive

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// withoutBases removes from expired Backups the full ones that a remaining differential Backup needs. Their data stays too.
func withoutBases(f *facts, expired []*api.Backup) []*api.Backup {
	going, needed := map[string]bool{}, map[string]bool{}
	for _, b := range expired {
		going[b.Name] = true
	}
	for _, b := range f.stored(func(b *api.Backup) bool { return b.Status.BaseBackupID != "" && !going[b.Name] }) {
		needed[b.Status.BaseBackupID] = true
	}
	return slices.DeleteFunc(expired, func(b *api.Backup) bool { return needed[b.Status.BackupID] })
}
