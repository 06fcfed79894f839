package cmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
)

// backupMethod is the flags of "backup" that choose how it is taken.
type backupMethod struct {
	name      string
	databases []string
}

func (m *backupMethod) flags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&m.name, "method", "", "clone, volumeSnapshot, or logical for an SQL dump (default: clone)")
	cmd.Flags().StringSliceVar(&m.databases, "databases", nil, "the databases of a logical backup (default: all)")
}

func (m *backupMethod) check() error {
	switch api.BackupMethod(m.name) {
	case api.BackupMethodLogical:
		return nil
	case "", api.BackupMethodClone, api.BackupMethodVolumeSnapshot:
	default:
		return fmt.Errorf("--method %s: use %s, %s or %s", m.name, api.BackupMethodClone, api.BackupMethodVolumeSnapshot, api.BackupMethodLogical)
	}
	if len(m.databases) > 0 {
		return errors.New("--databases: only a logical backup can leave out databases; add --method logical")
	}
	return nil
}

func (m *backupMethod) apply(o *api.BackupOptions) {
	if o.Method = api.BackupMethod(m.name); len(m.databases) > 0 {
		o.Logical = &api.LogicalBackup{}
	}
	for _, name := range m.databases {
		o.Logical.Databases = append(o.Logical.Databases, api.DatabaseName(name))
	}
}
