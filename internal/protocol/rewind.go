package protocol

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// Rewind describes the unacknowledged transactions that a former primary last removed from its binary log.
type Rewind struct {
	// Generation is the currentPrimaryGeneration that the instance was rewound for.
	Generation int64 `json:"generation"`
	// Removed holds the transactions, without heartbeat writes.
	Removed gtid.Set `json:"removed"`
	// File is the path, in the instance's container, of the binary log in which they are saved.
	File string `json:"file"`
	// At is when they were removed, by the instance's clock.
	At time.Time `json:"at"`
}
