// Package tests has no code. Its tests check the manifests in config: the CRDs, overlays, policies, alerts and samples.
package tests
