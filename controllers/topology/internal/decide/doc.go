// Package decide runs the steps of a decision in order. It also holds the last two steps, which all replication modes
// share: the role labels, and the phase and conditions. Package core is its public entry point.
package decide
