// Package upgrade is the instance manager's side of server upgrades. Guard keeps a server from starting on data that it
// cannot open, Inspector reports what would block a change of series, and TableOpener checks the tables after one.
//
// Invariants:
//
//   - The recorded version is that of a server that has accepted connections on the data. A server that fails earlier,
//     on an option for example, therefore does not prevent a return to the previous image.
//   - Data gets another series only if the Cluster expects that, whatever the image's tag has come to mean.
//   - Data without a recorded version is not checked. mysqld has its own check.
//   - Nothing is read from the server unless a rollout is open, and a report never waits for a reading.
package upgrade
