// Package manager builds an instance manager from its subsystems, and runs it. The program instance calls it.
//
// Each subsystem is a package under internal, and follows the contract in internal/subsystem. This package has only what
// spans them:
//
//   - assemble.go builds them in dependency order;
//   - feedback.go lists the calls that go against that order;
//   - run.go has the order of the manager's startup and shutdown;
//   - start.go has the order of each start of mysqld.
//
// The probes, the metrics and the control API start first, so that progress is visible from the beginning. The volume,
// its data and the server follow. The role loop runs from the start. The replication mode determines how the server stops.
//
// The package reads no environment variables and no flags: all input is in Config.
package manager
