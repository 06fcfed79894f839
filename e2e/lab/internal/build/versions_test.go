package build

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/e2e/lab/internal/image"
)

func TestAnUnknownMySQLSeriesIsRefused(t *testing.T) {
	_, err := MySQLImage(t.Context(), Options{Cache: t.TempDir()}, "5.7")
	if err == nil || !strings.Contains(err.Error(), "8.0, 8.4") {
		t.Errorf("got %v, want the available series", err)
	}
}

func TestAnOlderMySQLImageTakesOnlyBusyboxFromDebian(t *testing.T) {
	debian := t.TempDir()
	bin := filepath.Join(debian, "usr/bin")
	err := errors.Join(os.MkdirAll(bin, 0o755), os.WriteFile(filepath.Join(bin, "mysql"), nil, 0o600), os.Symlink("busybox", filepath.Join(bin, "sh")))
	if err != nil {
		t.Fatal(err)
	}
	spec, err := mysqlImage("/conda", debian, "8.4")
	want := []image.File{{Dest: "/", Source: "/conda"}, {Dest: "/usr/bin/busybox", Source: filepath.Join(bin, "busybox")}, {Dest: "/usr/bin/sh", Link: "busybox"}}
	if err != nil || !slices.Equal(spec.Files, want) || !slices.Contains(spec.Tags, "mysql:8.4") {
		t.Errorf("got %+v, error %v", spec, err)
	}
}
