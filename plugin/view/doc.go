// Package view formats a Cluster's state for the user. It is pure: it takes objects and the current time, and returns a
// value or a text.
// It also diagnoses an instance's lag and disk use.
//
// Invariant: an unknown value is shown as unknown, never as healthy. A part that could not be read, as with a missing
// permission, degrades only that part, and the output says so.
package view
