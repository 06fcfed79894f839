// Package catchup measures the backlog of the next primary, decides whether a switchover may stop writes for it, and
// keeps status.catchUp.
//
// It affects only how long writes stop. Safety rests on the handoff, which the target applies in full whatever is
// estimated here. All rates come from GTID counts in the reports and the status, so they survive an operator restart. An
// estimate that looks good is then verified against a recent GTID set of the primary.
package catchup
