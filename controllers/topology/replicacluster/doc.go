// Package replicacluster maintains status.replica and the condition ReplicaReady of a replica cluster. It is pure.
//
//	new Cluster        -> Seeding -> Following
//	none or Promoted  <-> Demoting -> Following
//	Following         <-> Promoting -> Promoted
//
// The spec starts or cancels a promotion or demotion. Only the current primary's report of that attempt completes it.
// The instances check the source; the operator never connects to it (docs/internals/adr/0025-the-handover-lock.md).
package replicacluster
