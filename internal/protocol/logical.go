package protocol

import "time"

// FlagImport is an argument of "instance run" in a Cluster with bootstrap.initdb.import. It has no effect, but a Pod's
// command cannot change without a restart.
const FlagImport = "--import"

// StepImporting is the provisioning step that loads a logical backup.
const StepImporting = "importing"

// The causes that concern logical backups.
const (
	// CauseLogicalBackup is a recovery from a logical backup, which can only be imported.
	CauseLogicalBackup Cause = "LogicalBackup"
	// CauseNotDumpable is a database that does not exist, or a table that a logical backup cannot copy exactly.
	CauseNotDumpable Cause = "NotDumpable"
	// CauseImportFailed is a logical backup that the server cannot load exactly.
	CauseImportFailed Cause = "ImportFailed"
)

// DatabaseSelection is what a logical backup dumps, or what an import loads.
type DatabaseSelection struct {
	// Databases is empty for all.
	Databases []string `json:"databases,omitempty"`
}

// Imported is the outcome of an import.
type Imported struct {
	BackupID string `json:"backupID"`
	// Host is set in place of BackupID and Rows if a running server was copied. WritesAllowed is allowWritableSource.
	Host          string `json:"host,omitempty"`
	WritesAllowed bool   `json:"writesAllowed,omitempty"`
	// Server is the flavor and version that the data was taken from.
	Server       string    `json:"server"`
	ConsistentAt time.Time `json:"consistentAt"`
	Tables       int       `json:"tables"`
	Rows         int64     `json:"rows"`
	// Warning lists what needs the user's attention, each with its remedy.
	Warning string `json:"warning,omitempty"`
}
