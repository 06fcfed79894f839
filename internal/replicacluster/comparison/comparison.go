// Package comparison is the part of the control API that compares a replica cluster's tables with its source's. The
// instance manager and the plugin share it.
package comparison

import (
	"time"

	"cnmsql.co/operator/instance/gtid"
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
	// StepAligning takes snapshots of both servers at one GTID set. Replication is paused.
	StepAligning Step = "aligning"
	// StepReading computes the checksums. Replication runs.
	StepReading Step = "reading"
)

// Result is a finished comparison.
type Result struct {
	// Position is what both servers had executed, without heartbeat writes.
	Position gtid.Set `json:"position"`
	// Tables has each table of either server, sorted by name.
	Tables []Table `json:"tables"`
}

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
)
