// Package errant decodes and formats the errant transactions that an instance exports. The MySQL images have no
// mysqlbinlog, and decoding in the Pod would take memory from the server.
package errant

import (
	"bytes"
	"encoding/json"
	"errors"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Report is the output of kubectl cnmsql errant.
type Report struct {
	Cluster   string     `json:"cluster"`
	Instances []Instance `json:"instances"`
}

// Instance is one instance's errant transactions.
type Instance struct {
	Name    string `json:"name"`
	GTIDSet string `json:"gtidSet"`
	Count   int64  `json:"count"`
	// Transactions are the oldest ones. Omitted counts the others that were read.
	Transactions []Transaction `json:"transactions"`
	Omitted      int64         `json:"omitted,omitempty"`
	// Purged is the GTID set of those whose binary logs are gone. NotFound counts the others that the logs lack.
	Purged   string `json:"purged,omitempty"`
	NotFound int64  `json:"notFound,omitempty"`
	// Truncated is true if the export reached its size limit. The last transaction may then be incomplete.
	Truncated bool `json:"truncated,omitempty"`
	// Error is why the rest could not be read.
	Error string `json:"error,omitempty"`
}

// Transaction is one transaction. It has no changes if it is empty.
type Transaction struct {
	GTID    string    `json:"gtid"`
	Commit  time.Time `json:"commit"`
	Changes []Change  `json:"changes"`
	// Omitted counts its further changes.
	Omitted int `json:"omitted,omitempty"`
}

// Change is a statement, or the change of one row.
type Change struct {
	Kind Kind `json:"kind"`
	// Database is the table's, or the statement's default.
	Database  string `json:"database,omitempty"`
	Table     string `json:"table,omitempty"`
	Statement string `json:"statement,omitempty"`
	// Before and After are the logged columns of the row.
	Before []Column `json:"before,omitempty"`
	After  []Column `json:"after,omitempty"`
}

// Kind classifies a Change.
type Kind string

// The kinds. An Annotation is the statement that caused the row changes after it. Undecoded stands for an unknown
// number of rows.
const (
	Statement  Kind = "statement"
	Annotation Kind = "annotation"
	Insert     Kind = "insert"
	Update     Kind = "update"
	Delete     Kind = "delete"
	Undecoded  Kind = "undecoded"
)

// Column is a value as text. Its name is a position such as @1, unless binlog_row_metadata is FULL.
type Column struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Of returns what the Cluster's status knows.
func Of(d api.Divergence) Instance {
	return Instance{Name: d.Instance, GTIDSet: d.GTIDSet, Count: d.Count, Transactions: []Transaction{}}
}

// Decode adds the output of "instance errant". It keeps limit transactions, and as many changes of each.
func (i *Instance) Decode(export []byte, flavor api.Flavor, limit int) error {
	line, log, _ := bytes.Cut(export, []byte("\n"))
	var header protocol.ErrantLogHeader
	if json.Unmarshal(line, &header) != nil {
		return errors.New("the response is invalid; use the plugin version that matches the operator")
	}
	i.Purged, i.Truncated = header.Purged, len(log) >= protocol.MaxErrantLogBytes
	if err := (decoder{i, limit}).read(log, flavor); err != nil || i.Truncated {
		return err
	}
	i.NotFound = max(i.Count-int64(header.PurgedCount)-int64(len(i.Transactions))-i.Omitted, 0) // #nosec G115 -- at most Count
	return nil
}
