package v1alpha1

// Import is bootstrap.initdb.import; nil for a Cluster without one.
func (s *ClusterSpec) Import() *Import {
	if s.Bootstrap == nil || s.Bootstrap.InitDB == nil {
		return nil
	}
	return s.Bootstrap.InitDB.Import
}

// IsLogical reports whether the Backup is a dump, which is no base of a recovery.
func (b *Backup) IsLogical() bool {
	if b.Status.Method != "" {
		return b.Status.Method == BackupMethodLogical
	}
	return b.Spec.Method == BackupMethodLogical
}
