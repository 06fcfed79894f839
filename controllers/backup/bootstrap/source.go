package bootstrap

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Source is the backup that a new Cluster loads.
type Source struct {
	api.BackupReference
	// Field is the path of the reference in the Cluster.
	Field string

	cluster *api.Cluster
	// begin returns the part of the request that only a recovery, or only an import, has.
	begin func(*api.Cluster) (protocol.Recovery, error)
	// checkMethod refuses a Backup that cannot be loaded in this way.
	checkMethod func(*api.Backup) error
}

// Pending reports whether the Cluster has yet to finish a recovery or an import.
func Pending(c *api.Cluster) bool { return importing(c) || Recovering(c) }

// SourceOf returns the backup of the pending recovery or import; nil without one.
func SourceOf(c *api.Cluster) *Source {
	switch {
	case c.AwaitsServerImport():
		return nil
	case importing(c):
		return importSource(c)
	case Recovering(c):
		return recoverySource(c)
	}
	return nil
}

// External returns the store of the external cluster that the source names, and the path of that entry. Both are empty
// if there is no such entry. For recoverIfExists it is the Cluster's own store.
func (s *Source) External() (store api.Store, field string) {
	if s.Field == fieldIfExists {
		return s.cluster.BackupStore(), "spec.backup"
	}
	for n, e := range s.cluster.Spec.ExternalClusters {
		if e.Name == s.Source {
			return e.Store, fmt.Sprintf("spec.externalClusters[%d]", n)
		}
	}
	return api.Store{}, ""
}

// Request returns the request for the first instance, without its store and snapshots. named is the Backup that the
// source names; nil if that does not exist. An error is a *protocol.Failure or an *UnfinishedError.
func (s *Source) Request(named *api.Backup) (protocol.Recovery, error) {
	q, err := s.begin(s.cluster)
	if err != nil {
		return protocol.Recovery{}, err
	}
	q.Generation = s.cluster.Generation
	if (s.Backup != nil) == (s.Source != "") {
		return protocol.Recovery{}, protocol.Failf(protocol.CauseStoreMisconfigured, "%s: set exactly one of backup and source", s.Field)
	}
	if s.Backup != nil {
		if err := s.check(named); err != nil {
			return protocol.Recovery{}, err
		}
		q.Cluster, q.ArchiveID, q.BackupID = named.Spec.Cluster.Name, named.Status.ArchiveID, named.Status.BackupID
		return q, nil
	}
	if _, field := s.External(); field == "" {
		return protocol.Recovery{}, protocol.Failf(protocol.CauseStoreMisconfigured,
			"%s.source: spec.externalClusters has no entry %q; add one with the source's store", s.Field, s.Source)
	}
	q.Cluster, q.ArchiveID, q.BackupID = s.Source, s.ArchiveID, s.BackupID
	return q, nil
}

func (s *Source) check(b *api.Backup) error {
	if b == nil {
		return protocol.Failf(protocol.CauseBackupNotFound,
			"%s.backup: Backup %s does not exist in this namespace; correct the name, or use source to read it from the store", s.Field, s.Backup.Name)
	}
	if err := s.checkMethod(b); err != nil {
		return err
	}
	switch b.Status.Phase {
	case api.BackupCompleted:
		return nil
	case api.BackupFailed:
		return protocol.Failf(protocol.CauseBackupNotFound, "%s.backup: Backup %s failed; name a completed one", s.Field, b.Name)
	default:
		return &UnfinishedError{Backup: b.Name}
	}
}

// UnfinishedError means that the named Backup has neither completed nor failed yet.
type UnfinishedError struct{ Backup string }

func (e *UnfinishedError) Error() string { return "waiting for Backup " + e.Backup + " to complete" }
