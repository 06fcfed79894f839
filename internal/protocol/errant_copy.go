package protocol

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// PathErrant takes POST of a BinlogRequest from another instance, and answers with one binary log file that holds those
// of the requested transactions that are in this instance's binary logs. Unlike PathBinlog, it also serves a diverged
// instance, and needs no running server.
const PathErrant = "/v1/errant"

// ErrantCopy is the outcome of the last api.ErrantCopy that named this instance as the holder.
type ErrantCopy struct {
	// Instance and RequestedAt identify the request.
	Instance    string    `json:"instance"`
	RequestedAt time.Time `json:"requestedAt"`
	// Done is false while the manager retries. Problem is why the last try failed, or why the file is incomplete.
	Done    bool   `json:"done,omitempty"`
	Problem string `json:"problem,omitempty"`
	// File is the path of the saved binary log, which is on disk and holds this many Transactions. It is empty if there
	// are none.
	File         string `json:"file,omitempty"`
	Transactions int64  `json:"transactions,omitempty"`
}

// Answers reports whether this is the outcome of a request. It compares whole seconds, which is what the status keeps.
func (c *ErrantCopy) Answers(instance string, request *api.ErrantCopy) bool {
	return c != nil && c.Instance == instance && c.RequestedAt.Unix() == request.RequestedAt.Unix()
}
