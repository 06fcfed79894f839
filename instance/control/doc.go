// Package control is an instance manager's HTTP side: the control API over mutual TLS, and the probes and metrics over
// plain HTTP.
//
// Invariants:
//
//   - Probes answer from cached state. They query neither the API server nor the database.
//   - Liveness fails in one case only: a former lease holder has self-fenced and has not reached the API server since.
//     A replica's liveness never fails, and a server that is down is no reason to restart its manager.
//   - No probe aborts provisioning, however large the data is.
//   - Only the operator can change anything through the control API. Instances may read.
//
// The package uses no SQL.
package control
