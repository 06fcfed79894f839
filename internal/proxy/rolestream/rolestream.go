// Package rolestream defines the stream between an instance manager and a proxy, and the timing of a drain.
// Route is what a proxy concludes from those streams.
//
// Both sides send JSON objects, one to a line, over TLS without a client certificate. The proxy sends first. An empty
// object is a heartbeat. Proxies and managers are upgraded independently, so fields are only ever added, unknown fields
// are ignored, and an unknown Phase means Standby.
package rolestream

import (
	"cmp"
	"net/netip"
	"time"
)

// Constants that both ends must agree on.
const (
	// Port is where each manager serves the stream.
	Port = 13366
	// Heartbeat is the longest pause between two messages. After Timeout without one, either side disconnects.
	Heartbeat = 2 * time.Second
	Timeout   = 3 * Heartbeat
	// MaxUpdate and MaxRequest are in bytes.
	MaxUpdate  = 64 << 10
	MaxRequest = 1 << 10
	// MaxQuestions is how many unanswered questions a proxy may have.
	MaxQuestions = 128
)

// Update is a message from a manager. The first one has a State.
type Update struct {
	State  *State  `json:"state,omitempty"`
	Answer *Answer `json:"answer,omitempty"`
}

// Request is a message from a proxy.
type Request struct {
	// Done is the State.Drain for which the proxy has no session left on the server.
	Done uint64 `json:"done,omitempty"`
	// Moving is the State.Drain in which the proxy is moving sessions. The drain then lasts for another DrainTime, or until
	// Settled reports that only sessions in a statement or transaction are left.
	Moving  uint64 `json:"moving,omitempty"`
	Settled uint64 `json:"settled,omitempty"`
	// Question numbers a query whether the session with the user variable Marker has any other.
	Question uint64 `json:"question,omitempty"`
	Marker   string `json:"marker,omitempty"`
}

// Answer is the response to a Request.Question.
type Answer struct {
	Question uint64 `json:"question"`
	// HasUserVariables is nil outside a drain, if no session has the marker, or if the server could not be read.
	HasUserVariables *bool `json:"hasUserVariables,omitempty"`
}

// Phase is what the sender's own server does for proxies.
type Phase string

const (
	// Standby takes no sessions.
	Standby Phase = "standby"
	// Serving is writable and admits clients.
	Serving Phase = "serving"
	// Draining is still writable, and waits for the sessions to leave.
	Draining Phase = "draining"
)

// State is one manager's view of the roles.
type State struct {
	Phase Phase `json:"phase"`
	// Pod identifies the sender's Pod and its node's boot, which no connection outlasts. An instance's address does not,
	// because it may be that of a Service.
	Pod string `json:"pod,omitempty"`
	// Drain identifies the drain while Draining.
	Drain uint64 `json:"drain,omitempty"`
	// Primary is the primary of Epoch. It is empty if the sender knows of none.
	Primary string `json:"primary,omitempty"`
	Epoch   Epoch  `json:"epoch"`
	// ReplicaCluster is true if no instance takes writes until the Cluster is promoted.
	ReplicaCluster bool       `json:"replicaCluster,omitempty"`
	Instances      []Instance `json:"instances,omitempty"`
}

// Instance is an instance to watch.
type Instance struct {
	Name string `json:"name"`
	// Address is where it last connected to the sender from. DNS may still return that of its previous Pod.
	Address netip.Addr `json:"address,omitzero"`
}

// Epoch orders the states of different managers.
type Epoch struct {
	// Created is the Cluster's creation in Unix seconds. A recreated Cluster may restart its generations.
	Created int64 `json:"created"`
	// Generation is status.currentPrimaryGeneration.
	Generation int64 `json:"generation"`
	// Incarnation and View are the parts of a group's view ID. A group elects before the status records it.
	Incarnation string `json:"incarnation,omitempty"`
	View        uint64 `json:"view,omitempty"`
}

// Compare is positive if e is later than other, and negative if it is earlier.
func (e Epoch) Compare(other Epoch) int {
	if e.Incarnation != "" && e.Incarnation == other.Incarnation {
		return cmp.Compare(e.View, other.View)
	}
	return cmp.Or(cmp.Compare(e.Created, other.Created), cmp.Compare(e.Generation, other.Generation))
}
