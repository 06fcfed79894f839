package core

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Snapshot has moved.
//
// Deprecated: Use [snapshot.Snapshot].
type Snapshot = snapshot.Snapshot

// Instance has moved.
//
// Deprecated: Use [snapshot.Instance].
type Instance = snapshot.Instance

// Pod has moved.
//
// Deprecated: Use [snapshot.Pod].
type Pod = snapshot.Pod

// Volume has moved.
//
// Deprecated: Use [snapshot.Volume].
type Volume = snapshot.Volume

// Lease has moved.
//
// Deprecated: Use [snapshot.Lease].
type Lease = snapshot.Lease

// AnswersHold has moved.
//
// Deprecated: Use [snapshot.AnswersHold].
const AnswersHold = snapshot.AnswersHold

// Explanation has moved.
//
// Deprecated: Use [explain.Explanation].
type Explanation = explain.Explanation

// Outcome has moved.
//
// Deprecated: Use [explain.Outcome].
type Outcome = explain.Outcome

// Step has moved.
//
// Deprecated: Use [explain.Step].
type Step = explain.Step

// Change has moved.
//
// Deprecated: Use [explain.Change].
type Change = explain.Change

// Prospect has moved.
//
// Deprecated: Use [explain.Prospect].
type Prospect = explain.Prospect

// ParseSnapshot has moved.
//
// Deprecated: Use [snapshot.Parse].
func ParseSnapshot(raw []byte) (snapshot.Snapshot, error) { return snapshot.Parse(raw) }

// Explain has moved.
//
// Deprecated: Use [explain.Explain].
func Explain(s snapshot.Snapshot) explain.Explanation { return explain.Explain(s) }

// WaysOn has moved.
//
// Deprecated: Use [explain.WaysOn].
func WaysOn(st *api.ClusterStatus) string { return explain.WaysOn(st) }
