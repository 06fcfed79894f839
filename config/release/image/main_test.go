package main

import (
	"archive/tar"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

const reference = "registry.invalid/cnmsql-operator:v1.2.3"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// write builds an image of two architectures from files with the given modification time, and returns its index.
func write(t *testing.T, modified time.Time) v1.ImageIndex {
	t.Helper()
	var platforms []string
	for _, architecture := range []string{"amd64", "arm64"} {
		directory := t.TempDir()
		for _, program := range []string{"operator", "instance", "unrelated"} {
			check(t, os.WriteFile(filepath.Join(directory, program), []byte(program+" for "+architecture), 0o600))
			check(t, os.Chtimes(filepath.Join(directory, program), modified, modified))
		}
		platforms = append(platforms, architecture+"="+directory)
	}
	out := t.TempDir()
	check(t, run(reference, "", out, platforms))
	root, err := layout.ImageIndexFromPath(out)
	check(t, err)
	manifest, err := root.IndexManifest()
	check(t, err)
	if len(manifest.Manifests) != 1 {
		t.Fatalf("the layout has %d entries, want one index", len(manifest.Manifests))
	}
	index, err := root.ImageIndex(manifest.Manifests[0].Digest)
	check(t, err)
	return index
}

// executables returns the content of the files that every user can run.
func executables(t *testing.T, image v1.Image) map[string]string {
	t.Helper()
	stream := mutate.Extract(image)
	defer stream.Close()
	files := map[string]string{}
	for r := tar.NewReader(stream); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		check(t, err)
		content, err := io.ReadAll(r)
		check(t, err)
		if header.Mode == 0o755 {
			files[header.Name] = string(content)
		}
	}
}

func TestEachArchitectureHasItsProgramsAndTheDockerfilesSettings(t *testing.T) {
	dockerfile, err := os.ReadFile("../../../Dockerfile")
	check(t, err)
	index := write(t, time.Unix(1, 0))
	check(t, validate.Index(index))
	manifest, err := index.IndexManifest()
	check(t, err)
	var platforms []string
	for _, entry := range manifest.Manifests {
		platforms = append(platforms, entry.Platform.String())
		image, err := index.Image(entry.Digest)
		check(t, err)
		architecture := entry.Platform.Architecture
		want := map[string]string{"operator": "operator for " + architecture, "instance": "instance for " + architecture}
		if got := executables(t, image); !maps.Equal(got, want) {
			t.Errorf("files %v, want %v", got, want)
		}
		file, err := image.ConfigFile()
		check(t, err)
		settings := "\nUSER " + file.Config.User + "\nENTRYPOINT [\"" + strings.Join(file.Config.Entrypoint, `", "`) + "\"]\n"
		if !strings.Contains(string(dockerfile), settings) {
			t.Errorf("the Dockerfile lacks%s", settings)
		}
		if file.Architecture != architecture || file.Config.Labels["org.opencontainers.image.version"] != "v1.2.3" {
			t.Errorf("the %s image has the configuration %+v", architecture, file)
		}
	}
	if want := []string{"linux/amd64", "linux/arm64"}; !slices.Equal(platforms, want) {
		t.Errorf("platforms %v, want %v", platforms, want)
	}
}

func TestDigestIsReproducible(t *testing.T) {
	first, err := write(t, time.Unix(1, 0)).Digest()
	check(t, err)
	second, err := write(t, time.Unix(1e9, 0)).Digest()
	check(t, err)
	if first != second {
		t.Errorf("the same programs gave %s and %s", first, second)
	}
}

func TestMissingProgramIsAnError(t *testing.T) {
	if err := run(reference, "", t.TempDir(), []string{"amd64=" + t.TempDir()}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want a missing file", err)
	}
}
