// Package manifests reads the shipped manifests in config for the test API servers.
package manifests

import (
	"fmt"
	"os"
	"path/filepath"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

// Path finds a file or folder, given relative to config. It searches upwards, because a test runs in its package's
// folder.
func Path(name string) (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		path := filepath.Join(dir, "config", name)
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("config/%s is not above the working directory", name)
}

// Read parses the manifest at Path(name). It rejects fields that T does not have.
func Read[T any](name string) (*T, error) {
	path, err := Path(name)
	if err != nil {
		return nil, err
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	object := new(T)
	if err := yaml.UnmarshalStrict(raw, object); err != nil {
		return nil, fmt.Errorf("parsing %s: %w", path, err)
	}
	return object, nil
}

// Role returns the operator's ClusterRole.
func Role() (*rbacv1.ClusterRole, error) { return Read[rbacv1.ClusterRole]("rbac/role.yaml") }
