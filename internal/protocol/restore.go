package protocol

import (
	"cmp"
	"slices"
	"strconv"
	"time"
)

// RestoreLedger is the database that records the Restores of a Cluster. The names of staging databases begin with it.
const RestoreLedger = "cnmsql_restore"

// RestoreUserPrefix begins the name of a Restore's account. The RestoreJob's ID follows.
const RestoreUserPrefix = "cnmsql-restore-"

// The causes that only a Restore has.
const (
	CauseTableNotFound      Cause = "TableNotFound"
	CauseTableExists        Cause = "TableExists"
	CauseTableUnsupported   Cause = "TableUnsupported"
	CauseTableLocked        Cause = "TableLocked"
	CauseReferencedTable    Cause = "ReferencedTable"
	CausePrimaryUnreachable Cause = "PrimaryUnreachable"
	CauseLoadFailed         Cause = "LoadFailed"
)

// The steps of a Restore after its recovery.
const (
	StepCopying    = "copying"
	StepPublishing = "publishing"
)

// RestoreJob loads databases or tables from a backup into a running Cluster, or undoes transactions there.
type RestoreJob struct {
	// ID is a hash of the Restore's namespace, name and spec, in hexadecimal. It is the key of the ledger.
	ID string `json:"id"`
	// Name is namespace/name. UID distinguishes a recreated Restore from the one that did the work.
	Name string `json:"name"`
	UID  string `json:"uid"`
	// CleanUp loads nothing. It completes a restore whose tables are published, and removes what any other has left.
	CleanUp bool           `json:"cleanUp,omitempty"`
	Source  Recovery       `json:"source,omitzero"`
	Server  ServerSettings `json:"server,omitzero"`
	// ArchiveWait is how long to wait for the archive to reach the target.
	ArchiveWait time.Duration `json:"archiveWait,omitempty"`

	// Undo replaces Databases and Tables.
	Undo      *Undo       `json:"undo,omitempty"`
	Databases []string    `json:"databases,omitempty"`
	Tables    []TableName `json:"tables,omitempty"`
	Into      string      `json:"into,omitempty"`
	Replace   bool        `json:"replace,omitempty"`
	Exact     bool        `json:"exact,omitempty"`
	// SkipUnsupported leaves out the tables of Databases that cannot be copied, instead of failing.
	SkipUnsupported bool `json:"skipUnsupported,omitempty"`

	Cluster ClusterLogin `json:"cluster"`
}

// TableName is an unquoted name.
type TableName struct {
	Database string `json:"database"`
	Name     string `json:"name"`
}

// ClusterLogin is how a Job reaches the servers of a Cluster. Addresses are host:port.
type ClusterLogin struct {
	// Service routes to the primary. Instances are all servers, the primary included.
	Service   string   `json:"service,omitempty"`
	Instances []string `json:"instances"`
	User      string   `json:"user"`
	Password  Password `json:"password"`
	// CA verifies the servers, in PEM.
	CA string `json:"ca"`
}

// Destinations returns the databases that receive tables, sorted.
func (j *RestoreJob) Destinations() []string {
	var all []string
	if j.Undo != nil && j.Into != "" {
		return []string{j.Into}
	}
	for _, name := range j.Databases {
		all = append(all, cmp.Or(j.Into, name))
	}
	for _, t := range j.Tables {
		all = append(all, cmp.Or(j.Into, t.Database))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// StagingDatabase is where the tables for the nth destination are loaded. n starts at 0.
func (j *RestoreJob) StagingDatabase(n int) string { return numbered(RestoreLedger+"_"+j.ID, n) }

// ReplacedDatabase keeps the replaced tables of the nth destination.
func (j *RestoreJob) ReplacedDatabase(n int) string { return numbered("cnmsql_replaced_"+j.ID, n) }

func numbered(name string, n int) string {
	if n == 0 {
		return name
	}
	return name + "_" + strconv.Itoa(n+1)
}

// RestoreResult describes a restore. Published is false, and all else is empty, if a clean-up found no published tables.
type RestoreResult struct {
	Published bool   `json:"published,omitempty"`
	BackupID  string `json:"backupID,omitempty"`
	// End is the recovered GTID set or position. It is left out if it would not fit into MaxJobResult.
	End        string    `json:"end,omitempty"`
	EndTime    time.Time `json:"endTime,omitzero"`
	Tables     int32     `json:"tables,omitempty"`
	Rows       int64     `json:"rows,omitempty"`
	ReplacedIn string    `json:"replacedIn,omitempty"`
	Warning    string    `json:"warning,omitempty"`
	// Summary says what an undo did, or would do.
	Summary string `json:"summary,omitempty"`
}
