package protocol

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// PathBinlog takes POST of a BinlogRequest from another instance and answers with those of the requested transactions
// that are in this instance's binary logs.
const PathBinlog = "/v1/binlog"

// BinlogRequest asks a peer for transactions that the archive lacks.
type BinlogRequest struct {
	GTIDs gtid.Set `json:"gtids"`
}

// Archive is what an instance reports about continuous archiving. No GTID set includes the heartbeat.
type Archive struct {
	// State is present once this instance has taken over the archive as the primary.
	State *ArchiveState `json:"state,omitempty"`
	// Failure is why archiving fails now, FailingSince when that began.
	Failure      *Failure  `json:"failure,omitempty"`
	FailingSince time.Time `json:"failingSince,omitzero"`
	// Check is present on the primary, also without archiving.
	Check *StoreCheck `json:"check,omitempty"`
	// PurgedUncovered are transactions that this instance purged from a full volume before they were archived.
	PurgedUncovered gtid.Set `json:"purgedUncovered,omitzero"`
}

// StoreCheck is whether a recovery to the latest point could be planned and read with the Cluster's current store,
// credentials, key and server version.
type StoreCheck struct {
	// Generation is the currentPrimaryGeneration in which the check ran.
	Generation int64 `json:"generation"`
	// Done is false until the first check has finished. The other fields are then empty.
	Done bool `json:"done,omitempty"`
	// Failure is why such a recovery would fail. NeedsBackup reports that a new base backup is the remedy.
	Failure     *Failure `json:"failure,omitempty"`
	NeedsBackup bool     `json:"needsBackup,omitempty"`
	// OtherVersion reports that the primary's server cannot open the newest base backup.
	OtherVersion bool `json:"otherVersion,omitempty"`
	// BackedUp is the Cluster's status.backup.lastSuccessful before the base backups were listed. NewestBaseAt is the
	// time of the newest one that was found.
	BackedUp     time.Time `json:"backedUp,omitzero"`
	NewestBaseAt time.Time `json:"newestBaseAt,omitzero"`
	// OldestBase is the MariaDB position of the oldest base backup.
	OldestBase gtid.Set `json:"oldestBase,omitzero"`
	// Inherited is nil unless the Cluster continues the archives of earlier Clusters of its name.
	Inherited *Inherited `json:"inherited,omitempty"`
}

// Inherited is what a Cluster can recover from the archives that it continues.
type Inherited struct {
	// Windows are oldest first, and end before the Cluster's own.
	Windows []Window `json:"windows,omitempty"`
	// NewestBaseAt is the time of the newest usable base backup of the volumes that the Cluster has adopted.
	NewestBaseAt time.Time `json:"newestBaseAt,omitzero"`
}

// ArchiveState is the archive as its writer knows it.
type ArchiveState struct {
	// Generation is the currentPrimaryGeneration in which it took over. The operator ignores any other.
	Generation int64 `json:"generation"`
	Term       int64 `json:"term"`
	// Covered is what the archive needs from no server any more. Disowned is the dead branches, and Forked reports
	// whether the store still holds any of them. Missing is what no instance could supply.
	Covered  gtid.Set `json:"covered"`
	Disowned gtid.Set `json:"disowned,omitzero"`
	Forked   bool     `json:"forked,omitempty"`
	Missing  gtid.Set `json:"missing,omitzero"`
	// Oldest is the MariaDB position at which the oldest archived binary log starts.
	Oldest gtid.Set `json:"oldest,omitzero"`
	// HistoryStartedAt is when the archive last started a new history; zero if it has only one.
	HistoryStartedAt time.Time `json:"historyStartedAt,omitzero"`
	// LastBinlog is the file of the last uploaded chunk, LastUpload when it was stored.
	LastBinlog string    `json:"lastBinlog,omitempty"`
	LastUpload time.Time `json:"lastUpload,omitzero"`
	// PendingFiles counts closed binary log files with unarchived transactions. PendingSince is the commit time of the
	// oldest unarchived transaction; zero when there is none.
	PendingFiles int32     `json:"pendingFiles,omitempty"`
	PendingSince time.Time `json:"pendingSince,omitzero"`
	// Bases counts the usable base backups. NewestBase is the ID of the newest base that the archiver has seen, usable or not.
	Bases      int32  `json:"bases,omitempty"`
	NewestBase string `json:"newestBase,omitempty"`
	// Recoverable reports whether a base backup reaches the end of the archive. Windows are the recoverable time ranges,
	// oldest first; if Recoverable, the last one ends where the archive does.
	Recoverable bool     `json:"recoverable,omitempty"`
	Windows     []Window `json:"windows,omitempty"`
}

// Window is a time range in which every point can be recovered, both ends included.
type Window struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Coarse returns the report without the fields that change with every upload.
func (a *Archive) Coarse() *Archive {
	if a == nil || a.State == nil {
		return a
	}
	out, s := *a, *a.State
	s.Covered, s.LastBinlog, s.LastUpload, s.PendingFiles, s.PendingSince = gtid.Set{}, "", time.Time{}, 0, time.Time{}
	s.Windows = make([]Window, len(a.State.Windows))
	for i, w := range a.State.Windows {
		s.Windows[i].From = w.From
	}
	out.State = &s
	return &out
}
