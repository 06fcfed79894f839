// Package plan holds a decision while it is being built.
//
// A View is the snapshot together with the status so far. Functions that take a View only read, and return values.
// A Plan adds the methods that write: status, actions, events and rechecks. A Standing is the replication mode's
// judgment of one instance, for the code that all modes share.
package plan
