package build

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/e2e/lab/internal/image"
)

func TestAnUnknownMariaDBSeriesIsRefused(t *testing.T) {
	_, err := MariaDB(t.Context(), Options{Cache: t.TempDir()}, "11.4")
	if err == nil || !strings.Contains(err.Error(), "10.11, 11.8") {
		t.Errorf("got %v, want the available series", err)
	}
}

func TestTheMariaDBImageIsTaggedWithTheSeriesThatItHas(t *testing.T) {
	source := t.TempDir()
	if err := os.Mkdir(filepath.Join(source, "mariadb"), 0o755); err != nil {
		t.Fatal(err)
	}
	script := "#!/bin/sh\nmkdir \"$1/rootfs\" && echo 11.8.9 >\"$1/version\"\n"
	if err := os.WriteFile(filepath.Join(source, "mariadb", "rootfs.sh"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	b, dir := &builder{Options: Options{Source: source}}, t.TempDir()
	if err := b.mariadb(t.Context(), dir, "11.8"); err != nil {
		t.Fatal(err)
	}
	if tags, err := image.Tags(mariadbIn(dir).Image); err != nil || !slices.Equal(tags, []string{"mariadb:11.8"}) {
		t.Errorf("tags %v, error %v", tags, err)
	}
	if err := b.mariadb(t.Context(), t.TempDir(), "10.11"); err == nil || !strings.Contains(err.Error(), "11.8.9, not 10.11") {
		t.Errorf("a suite with another series: %v", err)
	}
}

func TestABuildOfTheLabLeavesARunningMariaDBBuildAlone(t *testing.T) {
	dir := t.TempDir()
	err := mariadbCache(dir).put("11.8", "key", func(filling string) error {
		unlock, err := cache{dir}.lock(t.Logf)
		if err != nil {
			return err
		}
		unlock()
		_, err = os.Stat(filling)
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
