package rehearsal

import (
	"fmt"
	"math"
	"time"
)

const (
	// StallTimeout ends a reading or a rehearsal without progress. It allows for the statement that lists the tables, for
	// which MariaDB reads a file of each.
	StallTimeout = 15 * time.Minute
	// QueryProgress is a query parameter of Path, without which a manager of protocol version 0 sends only the last Message.
	QueryProgress = "progress"
	// ProgressMark begins the lines of the Pod's log that are no findings.
	ProgressMark = "…"
)

// ErrStalled means that StallTimeout has passed.
var ErrStalled = fmt.Errorf("no progress for %.0f minutes", StallTimeout.Minutes())

// Message is a part of the response of Path. The last one has no Progress.
type Message struct {
	Definitions
	Progress *Progress `json:"progress,omitempty"`
	Error    string    `json:"error,omitempty"`
}

// Progress is how far one step of a reading or a rehearsal is.
type Progress struct {
	// Step names the items that Done and Total count, such as "tables".
	Step    string        `json:"step"`
	Done    int           `json:"done"`
	Total   int           `json:"total"`
	Elapsed time.Duration `json:"elapsed"`
}

// String describes the progress in steps of 5% and whole minutes, so that a status with it changes rarely.
func (p Progress) String() string {
	if p.Done <= 0 || p.Done >= p.Total {
		return "waiting for the server"
	}
	left := p.Elapsed.Minutes() * float64(p.Total-p.Done) / float64(p.Done)
	return fmt.Sprintf("%d%% of %d %.40s, about %.0f min left", p.Done*20/p.Total*5, p.Total, p.Step, max(1, math.Round(left)))
}
