package main

import (
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestRatiosAndMemoryOfBothFlavorsAreKept(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results")
	written, err := openTable(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range []record{
		{Way: "kill", Side: product, Service: 2 * time.Second, PSS: 20 << 20},
		{Way: "kill", Side: mariadb, Service: 3 * time.Second, PSS: 24 << 20},
		{Way: "delete", Side: mariadb, Service: time.Second, PSS: 22 << 20},
		{Way: "kill", Side: "gr", Direct: time.Second},
	} {
		if err := written.add(r.Way, r.Side, result{service: r.Service, direct: r.Direct, pss: r.PSS}); err != nil {
			t.Fatal(err)
		}
	}
	read, err := openTable(file)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"mariadb / ours, kill: 1.50 (medians 3.000 s and 2.000 s)",
		"our processes in a Pod, ours: at most 20.0 MiB PSS after a run",
		"our processes in a Pod, mariadb: at most 24.0 MiB PSS after a run",
	}
	if got := slices.Concat(read.flavorRatios(), read.memory()); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
