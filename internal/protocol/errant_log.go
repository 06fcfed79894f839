package protocol

// This file defines how the plugin reads errant transactions from an instance's Pod. "instance errant" takes a
// GTID set on its standard input. It writes a ErrantLogHeader as one line of JSON, and then a binary log with those of the
// transactions that it finds.

// ErrantLogCommand is the subcommand of the instance program.
const ErrantLogCommand = "errant"

// MaxErrantLogBytes is where the binary log is cut off, even inside an event.
const MaxErrantLogBytes = 64 << 20

// ErrantLogHeader precedes the binary log.
type ErrantLogHeader struct {
	// Purged is the GTID set of the requested transactions that precede the oldest binary log, and PurgedCount its size.
	Purged      string `json:"purged,omitempty"`
	PurgedCount uint64 `json:"purgedCount,omitempty"`
}
