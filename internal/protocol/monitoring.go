package protocol

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
)

// PathQueries takes PUT of a QuerySet, which replaces the manager's custom queries. The operator only.
const PathQueries = "/v1/queries"

// MaxQuerySet bounds an encoded QuerySet, in bytes.
const MaxQuerySet = 8 << 20

// QuerySet is all custom queries of a Cluster. A manager keeps it in memory only.
type QuerySet struct {
	Queries []CustomQuery `json:"queries,omitempty"`
	// Invalid counts the files and queries that the operator left out.
	Invalid int `json:"invalid,omitempty"`
}

// Hash identifies the content. It is empty for the empty set, which a manager starts with.
func (s QuerySet) Hash() string {
	if len(s.Queries) == 0 && s.Invalid == 0 {
		return ""
	}
	raw, _ := json.Marshal(s) // strings, numbers and booleans always encode
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8])
}

// CustomQuery is a statement whose rows become metrics.
type CustomQuery struct {
	Name string `json:"name"`
	SQL  string `json:"sql"`
	// Database is the default database, which the monitor account may read. It may be empty.
	Database string `json:"database,omitempty"`
	// Primary restricts the query to the primary.
	Primary bool          `json:"primary,omitempty"`
	Columns []QueryColumn `json:"columns"`
	// Secret is set for a query from a Secret. The server's error messages, which quote the query, are then withheld.
	Secret bool `json:"secret,omitempty"`
}

// QueryColumn maps a result column to a label or a metric.
type QueryColumn struct {
	Name  string      `json:"name"`
	Usage ColumnUsage `json:"usage"`
	Help  string      `json:"help,omitempty"`
}

// ColumnUsage is what a result column becomes.
type ColumnUsage string

// The column usages.
const (
	UsageLabel   ColumnUsage = "LABEL"
	UsageGauge   ColumnUsage = "GAUGE"
	UsageCounter ColumnUsage = "COUNTER"
)

// Queries is the state of a manager's custom queries.
type Queries struct {
	// Hash is that of the QuerySet which the manager has.
	Hash string `json:"hash"`
	// Ran reports whether this set has been run since it arrived.
	Ran bool `json:"ran,omitempty"`
	// Failures are the queries whose last run failed.
	Failures []QueryFailure `json:"failures,omitempty"`
}

// QueryFailure is why a custom query has no metrics.
type QueryFailure struct {
	Query string `json:"query"`
	Error string `json:"error"`
}
