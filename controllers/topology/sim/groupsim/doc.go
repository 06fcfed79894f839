// Package groupsim checks the rules of Group Replication against a modelled world.
//
// The decisions are shipped code: decide.Run for the operator and member.Decide for the instance managers. So is the
// operator's commit-before-act step. Everything else is modelled: the API server, kubelets, volumes, the network, the
// loops around the decisions, and the group itself. The group has views, expulsion, elections and one ordered log that
// needs a majority; it does not run Paxos.
//
// Every run creates its Cluster from nothing, injects the faults of a Plan, repairs them, and waits until the Cluster
// has converged. checks.go lists what must hold throughout. The same Plan always runs the same way.
//
// The package is test support. It uses no clock, file or goroutine, and all randomness comes from the seed.
//
// A Plan has one to five instances, and up to seven faults or user actions. A transaction has an identity apart from
// its GTID, so reused GTIDs are detected.
//
// Not modelled: flow control, one-way partitions, clock skew, full disks, purged binary logs, applier errors, rollouts,
// mixed versions, client sessions, Service endpoints and adoption. The real-server and e2e tests check the server
// itself.
package groupsim
