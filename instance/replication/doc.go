// Package replication runs an instance's role under asynchronous and semi-sync replication.
// It also writes the heartbeat, and measures lag by it.
//
//   - Loop observes the server, the Cluster and the lease, calls role.Decide and runs the resulting step.
//   - Shutdown handles SIGTERM: it gives up the primary role first and then stops mysqld.
//   - Instance is the mysqld process together with its provisioning stage.
//
// Only the Loop makes the server writable, and only while the lease is valid with time to spare.
//
// Package manager connects it to the packages below this folder, and to those of instance/control. The tests here
// run the loop together with those parts.
package replication
