// Package instances compares the instances of one Cluster. It has that part of the control API, and the client that leads
// the instances to one GTID set. The instances never connect to each other.
package instances

import (
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/tablecompare"
)

// Path takes a POST with a Request, and responds with one Message a line, at least every tablecompare.Period. The first
// Reply means that the instance is ready. Each PUT with a Command then causes another. The instance's part ends when the
// client of the POST disconnects.
const Path = "/v1/inventory"

// Format changes whenever an instance would describe the same content differently.
const Format = 1

// Request starts an instance's part in a comparison.
type Request struct {
	// ID is chosen by the client.
	ID string `json:"id"`
	// Primary is the instance that the client takes for the primary.
	Primary string `json:"primary"`
	// BytesPerSecond limits the reading of rows, unless it is 0.
	BytesPerSecond int64 `json:"bytesPerSecond,omitempty"`
}

// Command is the next step of the comparison with this ID.
type Command struct {
	ID     string `json:"id"`
	Action Action `json:"action"`
	Point  Point  `json:"point,omitzero"`
}

// Action is what a Command does.
type Action string

// The actions, in order. All but the last may be repeated.
const (
	// Pause stops a replica's applier. A group's secondary only waits until its backlog is short.
	Pause Action = "pause"
	// Snapshot takes the primary's snapshot, if possible not before the Point.
	Snapshot Action = "snapshot"
	// CatchUp applies transactions up to the Point, takes the replica's snapshot and starts its applier again.
	CatchUp Action = "catchUp"
	// Release lets a Blocking primary commit again.
	Release Action = "release"
	// Read sends the inventory.
	Read Action = "read"
)

// Point is a place in the primary's history.
type Point struct {
	// GTIDs has no heartbeat writes.
	GTIDs gtid.Set `json:"gtids"`
	// File and Offset are the same place in a MariaDB primary's binary log.
	File   string `json:"file,omitempty"`
	Offset uint64 `json:"offset,omitempty"`
}

// Message has exactly one field set.
type Message struct {
	Progress *tablecompare.Progress `json:"progress,omitempty"`
	// Objects is a part of the inventory of the next Reply.
	Objects []*tablecompare.Object `json:"objects,omitempty"`
	Reply   *Reply                 `json:"reply,omitempty"`
	// Error ends the instance's part.
	Error string `json:"error,omitempty"`
}

// Reply reports a finished step.
type Reply struct {
	// Format is set in the first Reply.
	Format int `json:"format,omitempty"`
	// Blocking is set if a group's primary blocks commits, until Release or for a few seconds.
	Blocking bool `json:"blocking,omitempty"`
	// Point is where the applier has stopped, or the position of the snapshot.
	Point     Point                  `json:"point,omitzero"`
	Inventory tablecompare.Inventory `json:"inventory,omitzero"`
}
