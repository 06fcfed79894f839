package protocol

import (
	"encoding/json"
	"strings"
	"time"
)

// This file defines the JSON lines in which an instance manager reports slow queries. The plugin and users' log
// pipelines read them, so fields may only be added.

// SlowQueryLogger marks these lines among the manager's others.
const SlowQueryLogger = "slow-query"

// SlowQueryLine has either a SlowQuery or DroppedQueries. Its first fields are those of every line of the manager.
type SlowQueryLine struct {
	Level    string         `json:"level"`
	Time     time.Time      `json:"ts"`
	Logger   string         `json:"logger"`
	Message  string         `json:"msg"`
	Instance string         `json:"instance"`
	Query    *SlowQuery     `json:"query,omitempty"`
	Dropped  DroppedQueries `json:"dropped,omitzero"`
}

// SlowQuery is one entry of the slow query log.
type SlowQuery struct {
	// Start is the statement's timestamp, in whole seconds.
	Start      time.Time `json:"start"`
	User       string    `json:"user"`
	Host       string    `json:"host,omitempty"`
	Connection uint64    `json:"connection,omitempty"`
	Database   string    `json:"database,omitempty"`

	Seconds      float64 `json:"seconds"`
	LockSeconds  float64 `json:"lockSeconds"`
	RowsSent     uint64  `json:"rowsSent"`
	RowsExamined uint64  `json:"rowsExamined"`
	// Details are the entry's other values, under the server's names.
	Details map[string]string `json:"details,omitempty"`

	// SQL has bytes that are not UTF-8, and control characters other than white space, as \xNN.
	SQL string `json:"sql"`
	// TruncatedFrom is the statement's size in bytes, if SQL is only its beginning.
	TruncatedFrom int64 `json:"truncatedFrom,omitempty"`
	// QuotedEntries counts the passages of the statement that look like further entries.
	QuotedEntries int `json:"quotedEntries,omitempty"`
}

// DroppedQueries is what was left out since the previous such line.
type DroppedQueries struct {
	// Queries were read, but exceeded the rate limit or found the output blocked.
	Queries int64 `json:"queries,omitempty"`
	// Bytes of the file were skipped, so the number of queries in them is unknown.
	Bytes int64 `json:"bytes,omitempty"`
}

// ParseSlowQuery returns false for any other line of a manager's output.
func ParseSlowQuery(text string) (line SlowQueryLine, ok bool) {
	ok = strings.Contains(text, SlowQueryLogger) && json.Unmarshal([]byte(text), &line) == nil && line.Logger == SlowQueryLogger
	return line, ok
}
