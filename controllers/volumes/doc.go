// Package volumes expands the instances' PVCs and keeps spec.volumeRetention in effect on them and on the generated
// password Secrets. It owns VolumesReady, status.resizingPVC, status.grownStorage and status.reachedStorage.
//
// It never creates, deletes or shrinks a PVC, and needs no primary. The topology reconciler decides an adoption and stops
// instances for an offline expansion; this package marks the PVCs for both.
package volumes
