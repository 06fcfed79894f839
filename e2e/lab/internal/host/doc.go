// Package host handles what the lab shares with its machine: the cgroup trees, the machine-wide settings that a kubelet
// changes, and mounts. down restores all of it, even after a crash.
//
// It may import the standard library, config and state.
package host
