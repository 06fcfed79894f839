package protocol

import "cnmsql.co/operator/internal/mysql/gtid"

// PathFingerprints takes POST of a BinlogRequest from another instance, in the notation of Origins. It answers with the
// time and a checksum of each requested transaction that is in this instance's binary logs.
const PathFingerprints = "/v1/fingerprints"

// Origins records in which epoch a server's transactions were committed. An epoch begins each time a server becomes
// writable. A GTID with two epochs names two transactions. MariaDB's sets have only domains and sequence numbers, in the
// notation of MySQL's. A value is never modified.
type Origins struct {
	// History is MySQL.History.
	History int64 `json:"history"`
	// Epochs are the latest ones, oldest first. The origin of any other transaction is unknown.
	Epochs []Epoch `json:"epochs,omitempty"`
	// Open is the ID of the epoch in which the server commits; 0 on a replica. Start is what it had executed before.
	Open  int64    `json:"open,omitempty"`
	Start gtid.Set `json:"start,omitzero"`
}

// Epoch has transactions that one primary committed without a restart or a demotion in between.
type Epoch struct {
	// ID is its start in Unix microseconds.
	ID    int64    `json:"id"`
	GTIDs gtid.Set `json:"gtids"`
}
