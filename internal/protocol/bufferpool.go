package protocol

import "time"

// MaxWarmUp is how long after a server's start a planned promotion waits for its buffer pool to load.
const MaxWarmUp = 5 * time.Minute

// BufferPoolLoad describes a server that is reading the pages of its last buffer pool dump.
type BufferPoolLoad struct {
	// Overdue is true once the server has run for MaxWarmUp.
	Overdue bool `json:"overdue,omitempty"`
}

// WarmingUp reports whether a planned promotion should wait for the buffer pool. r may be nil.
func (r *Report) WarmingUp() bool {
	return r != nil && r.BufferPoolLoad != nil && !r.BufferPoolLoad.Overdue
}
