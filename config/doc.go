// Package config has no code. Its tests check the manifests in this folder.
package config
