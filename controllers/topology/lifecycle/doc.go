// Package lifecycle decides which Pods and volumes exist: scaling, re-cloning, rolling restarts and hibernation. It
// is independent of the replication mode, which it consults through plan.Judge.
package lifecycle
