// Package explain describes a topology decision for the user: the rule that applied, each instance's eligibility, and
// what would happen if the primary failed now. It runs the operator's own rules and changes nothing.
package explain
