// Package framework drives the product as users and applications do. It starts a lab, installs the operator, applies
// manifests, and writes through the Services with a ledger of every acknowledged write. The demo and the end-to-end
// suite share it.
//
// Every wait has a condition and a deadline, and reports the last state that it saw; nothing sleeps for an effect. The
// ledger counts a write as acknowledged only if the server reported success, and as possible if its outcome is unknown.
package framework
