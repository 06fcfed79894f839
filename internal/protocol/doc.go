// Package protocol defines an instance manager's control API: the paths and the values that the operator, the instances
// and the plugin exchange.
// It also defines the lines of slow queries, and reads streams of JSON messages.
//
// The API is served on api.PortControl over mutual TLS. Clients present a certificate from the Cluster's own CA. The
// operator's (subject cnmsql-control) allows everything. Another instance's server certificate allows reading, and
// requesting confirmation of that instance's own primary lease.
//
// The package is pure. It imports gtid, errno and the standard library. Both sides ignore unknown fields, so either may
// be a version ahead.
package protocol
