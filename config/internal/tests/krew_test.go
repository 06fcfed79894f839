package tests

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"cnmsql.co/operator/internal/testing/tier"
)

// What krew would fetch is what was packed, and holds what the manifest says.
func TestTheKrewManifestDescribesItsArchives(t *testing.T) {
	tier.Slow(t)
	to := t.TempDir()
	out, err := exec.CommandContext(t.Context(), configDir+"/krew/package", to, "v1.2.3", "https://example.org/v1.2.3", runtime.GOOS+"/"+runtime.GOARCH).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	raw, err := os.ReadFile(filepath.Join(to, "cnmsql.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	m := struct {
		Metadata struct{ Name string }
		Spec     struct {
			Version, ShortDescription string
			Platforms                 []struct {
				URI, SHA256, Bin string
				Files            []struct{ From, To string }
			}
		}
	}{}
	if err := yaml.Unmarshal(raw, &m); err != nil {
		t.Fatal(err)
	}
	if m.Metadata.Name != "cnmsql" || m.Spec.Version != "v1.2.3" || len(m.Spec.ShortDescription) > 50 || len(m.Spec.Platforms) != 1 {
		t.Fatalf("%s", raw)
	}
	p := m.Spec.Platforms[0]
	archive, err := os.ReadFile(filepath.Join(to, filepath.Base(p.URI)))
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%x", sha256.Sum256(archive)); got != p.SHA256 {
		t.Errorf("checksum %s, of the archive %s", p.SHA256, got)
	}
	names := unpacked(t, filepath.Join(to, filepath.Base(p.URI)), to)
	for _, f := range p.Files {
		if !slices.Contains(names, f.From) {
			t.Errorf("no %s in the archive: %v", f.From, names)
		}
	}
	if out, err := exec.CommandContext(t.Context(), filepath.Join(to, p.Bin), "version").CombinedOutput(); err != nil || !slices.Contains(names, p.Bin) || !strings.Contains(string(out), " v1.2.3,") {
		t.Errorf("what was packed does not run, or has another version: %v: %s", err, out)
	}
}

func unpacked(t *testing.T, archive, to string) (names []string) {
	t.Helper()
	f, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return names
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(to, filepath.Base(h.Name)), content, os.FileMode(h.Mode&0o777)); err != nil { // #nosec G115 -- nine bits
			t.Fatal(err)
		}
		names = append(names, h.Name)
	}
}
