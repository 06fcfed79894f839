// Package tablecompare is the part of the control API that compares a replica cluster's tables with its source's. The
// instance manager and the plugin share it.
// The files inventory*.go describe what a server holds, and compare two such descriptions.
package tablecompare

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// Path takes a POST without a body, on the primary of a replica cluster. It responds with one Message a line, the last of
// which has a Result or an Error. The comparison stops when the client disconnects.
const Path = "/v1/verify"

// Period is the time between two Messages with Progress.
const Period = time.Second

// Message has exactly one field set.
type Message struct {
	Progress *Progress `json:"progress,omitempty"`
	Result   *Result   `json:"result,omitempty"`
	// Error is why nothing can be said about the tables.
	Error string `json:"error,omitempty"`
}

// Progress is how far a comparison is.
type Progress struct {
	Step Step `json:"step"`
	// Percent is an estimate for StepReading.
	Percent int32 `json:"percent,omitempty"`
}

// Step is a stage of a comparison.
type Step string

// The steps, in order.
const (
	// StepListing reads the definitions and accounts.
	StepListing Step = "listing"
	// StepAligning takes snapshots of both servers at one GTID set. Replication is paused.
	StepAligning Step = "aligning"
	// StepReading computes the checksums. Replication runs.
	StepReading Step = "reading"
)

// Result is a finished comparison. Between the instances of one Cluster, the primary is the source.
type Result struct {
	// Position is what both servers had executed, without heartbeat writes.
	Position gtid.Set `json:"position"`
	// Tables has each table of either server, sorted by name.
	Tables []Table `json:"tables"`
	// Findings has what Tables does not show.
	Findings []Finding `json:"findings,omitempty"`
	// Objects is the number of definitions and accounts that were compared. It is nil if the instance manager compares
	// only tables.
	Objects *int `json:"objects,omitempty"`
}

// Verdict is Different, Incomplete or Same.
func (r Result) Verdict() Verdict {
	verdict := Same
	for _, t := range r.Tables {
		verdict = verdict.With(t.Outcome.Verdict())
	}
	for _, f := range r.Findings {
		verdict = verdict.With(f.Verdict)
	}
	return verdict
}

// Finding is an object that is not known to be equal.
type Finding struct {
	Verdict Verdict `json:"verdict"`
	Kind    Kind    `json:"kind"`
	// Name is quoted. It is empty if the finding is about all objects of its kind.
	Name   string `json:"name,omitempty"`
	Detail string `json:"detail"`
}

// Verdict is what a finding or a whole comparison means.
type Verdict string

// The verdicts.
const (
	Same       Verdict = "equal"
	Different  Verdict = "different"
	Incomplete Verdict = "notCompared"
	// Warning is a difference that can be expected, or a check that the server or the account does not allow.
	Warning Verdict = "warning"
	// LeftOut is not compared on purpose.
	LeftOut Verdict = "leftOut"
)

// With returns the verdict of a whole after one more part.
func (v Verdict) With(part Verdict) Verdict {
	if part == Different || part == Incomplete && v != Different {
		return part
	}
	return v
}

// Kind is a type of object. That of a routine is its ROUTINE_TYPE in lower case.
type Kind string

// The kinds.
const (
	KindDatabase   Kind = "database"
	KindTable      Kind = "table"
	KindColumn     Kind = "column"
	KindIndex      Kind = "index"
	KindForeignKey Kind = "foreign key"
	KindCheck      Kind = "check"
	KindPartition  Kind = "partition"
	KindView       Kind = "view"
	KindTrigger    Kind = "trigger"
	KindEvent      Kind = "event"
	KindLibrary    Kind = "library"
	KindAccount    Kind = "account"
	KindSettings   Kind = "settings"
)

// Table is the result for one table.
type Table struct {
	// Name is quoted, and includes the database.
	Name    string  `json:"name"`
	Outcome Outcome `json:"outcome"`
	// SourceRows and Rows are the numbers of rows on the source and in the replica cluster, if they were read.
	SourceRows int64 `json:"sourceRows,omitempty"`
	Rows       int64 `json:"rows,omitempty"`
	// SourceColumn and Column are the first definitions that differ, for ColumnsDiffer. One is empty if that table has
	// fewer columns.
	SourceColumn string `json:"sourceColumn,omitempty"`
	Column       string `json:"column,omitempty"`
	// Engine is set for OtherEngine.
	Engine string `json:"engine,omitempty"`
	// Reason is set for Unread.
	Reason string `json:"reason,omitempty"`
}

// Outcome is how a table compares.
type Outcome string

// The outcomes.
const (
	Equal         Outcome = "equal"
	RowsDiffer    Outcome = "rowsDiffer"
	ColumnsDiffer Outcome = "columnsDiffer"
	OnlyOnSource  Outcome = "onlyOnSource"
	OnlyInCluster Outcome = "onlyInCluster"
	// Sequence exists on both servers. It has no value at a GTID set.
	Sequence Outcome = "sequence"
	// OtherEngine was not compared, because a snapshot covers only InnoDB.
	OtherEngine Outcome = "otherEngine"
	// Unread was not compared, because it changed meanwhile or could not be read.
	Unread Outcome = "notCompared"
	// DefinitionDiffers has equal columns and rows. A Finding names what differs.
	DefinitionDiffers Outcome = "definitionDiffers"
)

// Verdict takes an unknown outcome, from a newer instance manager, for a difference.
func (o Outcome) Verdict() Verdict {
	switch o {
	case Equal, Sequence:
		return Same
	case OtherEngine, Unread:
		return Incomplete
	default:
		return Different
	}
}
