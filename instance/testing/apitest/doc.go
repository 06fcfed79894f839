// Package apitest is a fake API server for an instance's tests. It serves one Cluster and one Lease over HTTP, with
// conditional updates and watches.
//
// It is as strict as the real one where that matters to an instance: an update without the current resourceVersion is a
// conflict, a status update changes only the status, and a watch starts with the current object.
//
// Use it to test the real client. Tests in a synctest bubble cannot use sockets, and take agenttest.API instead.
package apitest
