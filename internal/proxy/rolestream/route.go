package rolestream

import "context"

// This file describes where the proxy sends sessions. It is all that the proxy knows of the instance managers.

// RoutePhase is what sessions may do.
type RoutePhase uint8

const (
	// RouteNoPrimary holds new connections. Sessions that have a server keep it.
	RouteNoPrimary RoutePhase = iota
	// RouteServing sends all sessions to Route.Server, and closes those on any other server or Pod.
	RouteServing
	// RouteDraining holds new connections, and moves each session off Route.Server when its transaction ends.
	RouteDraining
)

// RouteServer is an instance's database server.
type RouteServer struct {
	// Host is the name in its certificate.
	Host string
	// Address is its IP address and port, so that a failover does not wait for DNS.
	Address string
}

// Route is the current state of a Cluster.
type Route struct {
	Phase RoutePhase
	// Server is set while RouteServing or RouteDraining.
	Server RouteServer
	// Pod changes when RouteServer has lost its connections, possibly without closing them. It is empty if unknown.
	Pod string
	// Cause is for the client's error message in the other phases. It includes the remedy.
	Cause string
	// Drain is set while RouteDraining.
	Drain RouteDrain
}

// RouteDrain is an outgoing primary's manager, while it waits for this proxy.
type RouteDrain interface {
	// HasUserVariables reports whether the session that has set the user variable marker has any other. MySQL does not
	// show that to the session itself. It is an error if no session has the marker.
	HasUserVariables(ctx context.Context, marker string) (bool, error)
	// Moving asks the manager to extend the drain until end is called, once. Neither blocks.
	Moving() (end func())
	// Done reports that no session is left on the server. It does not block, and may be called more than once.
	Done()
}

// MarkerPrefix begins a marker. 32 random hexadecimal digits in lower case follow.
const MarkerPrefix = "cnmsql_proxy_"
