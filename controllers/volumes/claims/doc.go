// Package claims reads what the operator keeps on PVCs: the record of a retained volume, whether a set of volumes can be
// adopted, and the state of an expansion. It is pure, and shared by the topology and volumes reconcilers.
//
// An adoption must never combine the data of two Clusters, and never leave out a volume that may have been the
// primary's. A record can be older than the Cluster's last moments, so it only excludes instances that it names itself.
package claims
