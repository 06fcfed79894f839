// Package agent runs an instance's role under asynchronous and semi-sync replication.
//
//   - Loop observes the server, the Cluster and the lease, calls role.Decide and runs the resulting step.
//   - Shutdown handles SIGTERM: it gives up the primary role first and then stops mysqld.
//   - Instance is the mysqld process together with its provisioning stage.
//
// Only the Loop makes the server writable, and only while the lease is valid with time to spare.
//
// The other parts of an instance manager are under instance/internal, mainly in async and control. Package manager
// connects them. The tests here run the loop together with those parts.
package agent
