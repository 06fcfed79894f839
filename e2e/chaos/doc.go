// Command chaos injects rounds of faults into a Cluster on the lab, and checks the invariants after each
// round. Run it with `make chaos` from the root of the checkout; docs/internals/testing.md has examples.
//
// Package plan turns a seed into rounds of faults. The files fault_*.go inject and repair them. Meanwhile clients write
// (clients.go), five kinds of applications read, cancel and retry (apps.go), and every change of the Cluster and its
// Pods is recorded (history.go). Package judge decides whether the records violate an invariant (checks.go, apps_checks.go).
//
// Every injected fault is repaired, even if the program is interrupted. A fault that could not be injected is reported,
// and never counted as done. No check relies on the Cluster's status alone.
//
// # Clients
//
// Besides the writers that insert and wait, five applications use the rw Service on every node, directly and through a
// sidecar:
//
//   - compare_and_set reads one of three registers and replaces that value, and read_only reads them. The history must
//     be linearizable.
//   - cancelling gives up an insert after -cancel-after: by KILL QUERY or KILL on a new connection, by MariaDB's
//     max_statement_time, or by closing the socket. No client may lose a success.
//   - retrying repeats an insert, and takes "duplicate key" for success. That row must survive.
//   - reconnecting leaves an insert waiting after 1 s and opens another connection, without a limit. The Cluster must
//     heal by itself.
//
// Porcupine checks each round's registers, and a check that times out fails. A compare-and-set without an answer may
// take effect at any later time. A read is stale by the time since the first answer that showed a newer value. With
// fencing by acknowledgements, stale reads are left out only once the round has frozen a Pod, and only up to the length
// of that freeze. With the lease, none are.
//
// The writers of -proxy have no effective read timeout, and must resume after every round without any statement running
// twice. The load of -sysbench must commit in every round, and the checksums include its tables.
//
// # Rounds
//
// A run with the five applications and without -kinds begins with three scenarios:
//
//   - cut-reader: The primary's node is partitioned for 45 s, and its clients only read. A blocked commit would get the
//     server killed, and hide stale reads.
//   - cancel-then-lose: No replica receives for 8 s while clients cancel. Then the primary's node is lost for 35 s.
//   - api-after-node: A replica's node is lost, and 90 s later the API server hangs for 12 s. Writes must not pause for
//     more than 2 s.
//
// Next come nine single faults on CSI volumes, such as a hung server or a frozen volume. Writes must resume within two
// minutes while the fault lasts, and only a fault of the primary may cause a failover or a re-clone. Then each random
// round has one to four overlapping faults of up to a minute each.
//
// With -heavy, repeated crashes of the primary replace the scenarios and the single faults. Every instance must have
// each acknowledged result of the heavy statements, and gets ten minutes for its backlog.
//
// With -xa, every instance must have exactly the rows that the transaction manager committed, and nothing prepared.
//
// With -smallest, the primary goes on alone while no replica can acknowledge. If it is lost then, the failover blocks
// until the repair brings it back; the checks are the same. With -instances 2 there is no api-after-node.
//
// If the primary has had its two automatic re-clones of the day, the program prints LIMIT REACHED and switches over.
//
// # Checks after every round
//
//   - Every acknowledged row is on every instance, and no other row appeared. Table checksums are equal.
//   - There was one writer. Probes write to each instance from its own node, and judge.Writers must be able to assign
//     every acknowledged write to a generation of that instance, consistent with real-time order. A revoked primary may
//     still answer a write that was sent before its successor's promotion, and that row must exist too.
//   - Every recorded version of the Cluster and its Pods has a valid generation and at most one primary label.
//   - No errant transaction remains. The program re-clones a diverged former primary, and reports it. With the profile
//     or -auto-reinit it repairs nothing, and a round that would need a manual step fails.
//   - Writes resume within 150 s, and the Cluster is Ready within five minutes.
//   - No operator, instance manager or sidecar has logged a Go panic, even one that was recovered or whose container is
//     gone.
//
// In a group, a diverged member fails the run. The status can miss a group's elections, so judge.GroupWriters checks
// for one writer without generations: no instance may commit between two commits of another that are under 0.3 s apart.
//
// # Adding a fault
//
// Add a line to plan/kinds.go and a type with begin and heal in fault_*.go. It must work without the API server. A new
// kind changes every seed's plan, unless allBut leaves it out.
package main
