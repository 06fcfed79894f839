package tests

import (
	"os"
	"path/filepath"
	"testing"
)

// configDir is the folder of the manifests. The tests name files by their path from there.
const configDir = "../.."

var configFS = os.DirFS(configDir)

// read returns a file's content.
func read(t *testing.T, file string) []byte {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(configDir, file))
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
