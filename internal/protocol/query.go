package protocol

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// Query is what "instance query" reads from its standard input: a read-only question about the Cluster's backup store.
// Exactly one field is set.
type Query struct {
	Catalog *CatalogQuery `json:"catalog,omitempty"`
	Plan    *PlanQuery    `json:"plan,omitempty"`
	Find    *FindQuery    `json:"find,omitempty"`
}

// CatalogQuery lists the base backups in the store.
type CatalogQuery struct{}

// PlanQuery plans a recovery. An empty ArchiveID is this Cluster's archive. Every archive includes what it inherited
// from earlier Clusters of the same name.
type PlanQuery struct {
	ArchiveID string `json:"archiveID,omitempty"`
	BackupID  string `json:"backupID,omitempty"`
	Target    Target `json:"target"`
}

// MaxFindLimit is the highest FindQuery.Limit.
const MaxFindLimit = 1000

// FindQuery searches the archived transactions. Table and Match must hold for the same statement.
type FindQuery struct {
	// Since and Until bound the commit time, inclusively. Zero is no bound.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Table is "table", "database.table" or "database.*", in any case.
	Table string `json:"table,omitempty"`
	// Match is text in a statement. Case, backticks and the amount of white space do not matter.
	Match string `json:"match,omitempty"`
	// Limit is how many of the newest matches are returned, from 1 to MaxFindLimit.
	Limit int `json:"limit"`
}

// Answer is the one line of JSON that "instance query" writes: a Failure, or the field that matches the Query.
type Answer struct {
	Failure *Failure       `json:"failure,omitempty"`
	Catalog *CatalogAnswer `json:"catalog,omitempty"`
	Plan    *PlanAnswer    `json:"plan,omitempty"`
	Find    *FindAnswer    `json:"find,omitempty"`
}

// CatalogAnswer is the content of one archive. Backups and Windows are oldest first.
type CatalogAnswer struct {
	ArchiveID string         `json:"archiveID"`
	Backups   []StoredBackup `json:"backups"`
	Windows   []Window       `json:"windows,omitempty"`
	Disowned  gtid.Set       `json:"disowned,omitzero"`
	Missing   gtid.Set       `json:"missing,omitzero"`
	// Logical are the logical backups, oldest first.
	Logical []StoredBackup `json:"logical,omitempty"`
	// Continues is the archive that this one's Cluster was recovered from, or whose volumes it adopted.
	Continues string `json:"continues,omitempty"`
	// Earlier are the archives that the Cluster continues, newest first, with the backups and windows that it inherited.
	Earlier []CatalogAnswer `json:"earlier,omitempty"`
	// Others have only the long-term backups of the other archives under the Cluster's name.
	Others []CatalogAnswer `json:"others,omitempty"`
}

// StoredBackup is a base backup in the store.
type StoredBackup struct {
	ID            string    `json:"id"`
	Name          string    `json:"name,omitempty"`
	ServerVersion string    `json:"serverVersion,omitempty"`
	ConsistentAt  time.Time `json:"consistentAt,omitzero"`
	GTIDs         gtid.Set  `json:"gtids,omitzero"`
	// Size is the bytes in the store, DataSize those of the restored files.
	Size     int64 `json:"size,omitempty"`
	DataSize int64 `json:"dataSize,omitempty"`
	// BaseID is the full backup that a differential one needs.
	BaseID string `json:"baseID,omitempty"`
	// Snapshot is the VolumeSnapshot that holds the files of a snapshot backup.
	Snapshot string `json:"snapshot,omitempty"`
	// KeptAs are the tiers of a long-term backup.
	KeptAs []Tier `json:"keptAs,omitempty"`
	// Expired is set for a backup that has left the recovery window. It restores only as it is, by its ID.
	Expired bool `json:"expired,omitempty"`
	// Unusable is why the backup cannot be restored.
	Unusable *Failure `json:"unusable,omitempty"`
}

// PlanAnswer is what a recovery would do.
type PlanAnswer struct {
	// ArchiveID is the archive that has the target. Base may be in one that it continues.
	ArchiveID string       `json:"archiveID"`
	Base      StoredBackup `json:"base"`
	// Transactions are replayed from at most BinlogBytes of binary log.
	Transactions uint64    `json:"transactions"`
	BinlogBytes  int64     `json:"binlogBytes"`
	End          gtid.Set  `json:"end"`
	EndTime      time.Time `json:"endTime"`
}

// FindAnswer has the newest matches, oldest first.
type FindAnswer struct {
	Matches []Match `json:"matches"`
	// More reports that older transactions match too.
	More bool `json:"more,omitempty"`
	// ArchivedUntil is the time up to which the archive is known to be complete, apart from Missing.
	ArchivedUntil time.Time `json:"archivedUntil,omitzero"`
	// Missing are transactions that never reached the archive and so were not searched.
	Missing gtid.Set `json:"missing,omitzero"`
}

// Match is one transaction.
type Match struct {
	GTID   gtid.Set  `json:"gtid"`
	Commit time.Time `json:"commit"`
	// BackupID is set if the archive has several histories. It selects the transaction's, whose GTID others may have.
	BackupID string `json:"backupID,omitempty"`
	// ArchiveID is set if the transaction is in the archive of an earlier Cluster of the same name.
	ArchiveID string `json:"archiveID,omitempty"`
	// Tables are the first tables that the transaction changed, as database.table.
	Tables []string `json:"tables,omitempty"`
	// Statement is the beginning of the first matching statement, on one line. For row events without
	// binlog_rows_query_log_events it is only the operation and the table.
	Statement string `json:"statement"`
	// Rows counts the rows of all its tables. It is zero if they cannot be counted.
	Rows RowCounts `json:"rows,omitzero"`
	// Session is the connection ID on the server that first ran it. It is 0 if the server does not log that.
	Session uint64 `json:"session,omitempty"`
}
