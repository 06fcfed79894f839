// Package control queries instance managers for their reports, as the operator does. It uses the path available to a
// kubectl user: a port-forward through the API server, with the Cluster's client certificate.
//
// Invariants: it changes no data; a report from another Pod or another Cluster is rejected; every query has a timeout.
package control
