// Package lease holds the logic of the primary lease. It decides when the holder renews the lease, asks its peers to
// confirm it, pauses its server, makes it read-only or kills it, and when another instance may acquire it. Identifiers call peer
// lease confirmation "vouching".
//
// Every function maps a State and a reading of the owner's clock to a new State. The clock may have any origin, and
// must keep running while the machine is suspended. Readings of different clocks are never compared.
// instance/replication/leaseholder runs the requests and timers.
//
// Invariants, even if calls fail, hang or return late:
//   - A holder whose calls return in time never appears expired to another instance.
//   - A server is read-only or dead Times.Kill after the start of the last call or round that confirmed its lease. No
//     other instance acquires the lease until Times.TTL after that start. This holds while clock rates differ by less
//     than the ratio of the two durations. The exceptions are MayTakeOver, for a holder that is paused (grant.go), and
//     a holder that is Alone.
//   - A peer that confirms the lease does not acquire it for Times.Promise. Only an observed release ends that promise
//     early.
//   - An instance that holds the lease does not confirm it for another.
//
// A State is comparable, and a copy is a snapshot. The package imports only the types of the API and the protocol, and
// the standard library.
package lease
