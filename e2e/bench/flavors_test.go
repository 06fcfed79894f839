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
		{Way: "kill", Side: product, Service: 2 * time.Second, Resident: 20 << 20},
		{Way: "kill", Side: mariadb, Service: 3 * time.Second, Resident: 24 << 20},
		{Way: "delete", Side: mariadb, Service: time.Second, Resident: 22 << 20},
		{Way: "kill", Side: "gr", Direct: time.Second},
	} {
		if err := written.add(r.Way, r.Side, result{service: r.Service, direct: r.Direct, resident: r.Resident}); err != nil {
			t.Fatal(err)
		}
	}
	read, err := openTable(file)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"mariadb / ours, kill: 1.50 (medians 3.000 s and 2.000 s)",
		"instance manager, ours: at most 20.0 MiB resident after a run",
		"instance manager, mariadb: at most 24.0 MiB resident after a run",
	}
	if got := slices.Concat(read.flavorRatios(), read.memory()); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestResidentMemoryIsReadFromMetrics(t *testing.T) {
	if got, err := residentIn("# TYPE process_resident_memory_bytes gauge\nprocess_resident_memory_bytes 2.097152e+07\n"); got != 20<<20 || err != nil {
		t.Errorf("%d, error %v", got, err)
	}
	if _, err := residentIn("mysql_up 1\n"); err == nil {
		t.Error("metrics without it are accepted")
	}
}
