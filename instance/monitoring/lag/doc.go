// Package lag measures replication lag without a heartbeat table, for flavors whose heartbeat writes would count as
// errant transactions (ADR 18), and for replica clusters.
//
// At each heartbeat interval an instance samples the primary's position. Its lag is the age of the newest
// sample that it has executed. Like the age of a heartbeat, that is never less than the true lag, and it keeps growing
// when the primary is gone. It is unknown, not zero, until a sample has been executed.
//
// The package writes neither to the server nor to the Kubernetes API.
package lag
