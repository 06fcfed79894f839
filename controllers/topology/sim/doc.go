// Package sim checks the rules that decide which instance may accept writes, in a modelled world.
//
// The world has 2 to 5 instances, an API server, an operator and clients. The decisions come from shipped code:
// core.Decide and rollout.Decide for the operator, role.Decide for the instances. The operator's commit-before-act step
// is shipped code too. Everything else is modelled:
//   - processes that can be killed or paused at any step
//   - clocks with different rates and offsets
//   - links that fail in one direction, requests and responses that are late or lost, and watches that stall
//   - servers with a binary log, a relay log and semi-synchronous acknowledgements
//   - the source of a replica cluster: an external server, or a second such world
//
// The invariants in invariants.go are checked after every event, and the contracts in contracts.go for every decision.
// A Plan is a configuration, a list of faults and a seed. The same Plan always runs the same way, so the Plan alone is
// enough to replay a violation and print its story, the trace of the run.
//
// The package is test support. It uses no clock, file or goroutine, and all randomness comes from the seed.
package sim
