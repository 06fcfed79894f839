// Package bootstrap decides how a new Cluster gets its data from a backup: by recovery (spec.bootstrap.recovery) or by
// import (spec.bootstrap.initdb.import). It translates the spec into the request for the first instance, and the
// instances' reports into status.recovery and the conditions Recovered and Imported.
//
// The package is pure. The archive reconciler resolves the store and writes the results, because it owns the store
// Secret, and the Cluster's own archive depends on the outcome of a recovery.
package bootstrap
