// Package config has no code. The tests in internal/tests check the manifests in this folder.
package config
