// Package kube is an instance's access to the API server: a client for its Cluster and Lease, and a watch on both.
//
// A cached Cluster is never replaced by an older one. The package avoids client-go's generated clients and informers
// to keep an idle manager small.
package kube
