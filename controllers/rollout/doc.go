// Package rollout decides how a changed spec reaches the instances. It computes status.rollout, from which
// api.Cluster.ForInstance derives what each instance is built from. It deletes no Pod and moves no primary: the
// topology does both, under its own guards, for the step that the status names.
// It also decides whether a Cluster may move to another server image.
//
// Invariants:
//   - Only a changed revision starts a rollout. A Pod without a known revision is annotated, never restarted.
//   - One instance changes at a time, the primary last, unless the method recreate restarts them together.
//   - A Pod's memory limit is never lowered below what its server is sized for.
//   - The first failure halts the rollout, and that instance returns to the stable revision unless its data were upgraded.
//   - All progress is in the status and the Pods' annotations, so a restarted operator continues where it stopped.
//
// The package is pure. Package reconciler reads its input and carries out its decisions.
package rollout
