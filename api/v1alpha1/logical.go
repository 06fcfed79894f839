package v1alpha1

// Import is spec.bootstrap.initdb.import; nil for a Cluster without one.
func (c *Cluster) Import() *Import {
	if c.Spec.Bootstrap == nil || c.Spec.Bootstrap.InitDB == nil {
		return nil
	}
	return c.Spec.Bootstrap.InitDB.Import
}

// IsLogical reports whether the Backup is a dump, which is no base of a recovery.
func (b *Backup) IsLogical() bool {
	if b.Status.Method != "" {
		return b.Status.Method == BackupMethodLogical
	}
	return b.Spec.Method == BackupMethodLogical
}
