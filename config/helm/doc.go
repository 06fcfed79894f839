// Package helm tests the chart in cnmsql against the manifests in config. It is a module of its own, so that the operator
// does not depend on Helm.
package helm
