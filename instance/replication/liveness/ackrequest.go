package liveness

// The code in ackrequest*.go resolves semi-sync commits that no replica will acknowledge.
//
// A primary can stop reading a connection's acknowledgements. The Reconnector then closes the connections of the
// replicas, which reconnect by themselves. It stops no replication thread, so the relay logs stay. If commits
// still wait on MySQL, it has the primary step down and resume.
//
// The AckRequester is for a flavor without a heartbeat.
// A replica acknowledges only what the primary sends it. If it already has a waiting commit when it connects, that
// commit waits until a later one is acknowledged. The primary then commits a transaction of its own.
//
// The Waker is for a flavor whose primary hangs while it removes the half-open connection of a replica.
//
// Invariants:
//
//   - A client sees success only after a replica's acknowledgement or the semi-sync timeout.
//   - Replicas are not reconnected during a failover or a switchover.
//   - At most one request is outstanding, and none is written unless a commit already waits.
//   - An early request needs a replica that answers. The first request is DDL, which crash recovery cannot truncate, so
//     it would make a partitioned primary diverge.
//   - The request is written by an account that read_only binds.
//
// A request cannot help if the replica already has two waiting commit groups: the second holds the binary log's lock.
// The server is then killed, which fails those commits instead of leaving them to wait.
