// Package catalog resolves spec.imageCatalogRef. It owns status.catalog.
//
// A reference that does not resolve never takes an image away: the status keeps the last one and names the problem,
// which the topology reconciler repeats in the condition SpecValid.
package catalog
