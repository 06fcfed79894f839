// Package catalog resolves spec.imageCatalogRef. It owns status.catalog.
//
// A reference that does not resolve never takes an image away: the status keeps the last one and names the problem,
// which the topology reconciler repeats in the condition SpecValid.
//
// A catalog's new image reaches a running Cluster in turns, of which only a few exist at a time. The Cluster takes the
// image with its first turn, and package rollout restarts a server for it only while the status records a turn to roll.
// Trials ahead of a maintenance window have turns of their own, so that they do not wait for other Clusters' restarts.
package catalog
