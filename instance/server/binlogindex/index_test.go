package binlogindex

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func logName(n int) string { return fmt.Sprintf("binlog.%06d", n) }

func writeIndex(t *testing.T, dir string, first, last int) {
	t.Helper()
	var text []byte
	for n := first; n <= last; n++ {
		text = fmt.Appendf(text, "/var/lib/mysql/binlog/%s\n", logName(n))
	}
	must(t, os.WriteFile(filepath.Join(dir, indexFile), text, 0o600))
}

func TestAnIndexHasItsLinesDespiteGapsWiderNumbersAndMoves(t *testing.T) {
	dir := t.TempDir()
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		var want []string
		var text []byte
		number, parent := 999_000*random.IntN(2), "./"
		for range random.IntN(2000) {
			switch number++; random.IntN(800) {
			case 0:
				number += 1 + random.IntN(3)
			case 1:
				parent += "moved/"
			}
			want, text = append(want, logName(number)), fmt.Appendf(text, "%s%s\n", parent, logName(number))
		}
		text = append(text, []string{"", "./binlog.00", strings.Repeat("\x00", 9000)}[seed%3]...)
		must(t, os.WriteFile(filepath.Join(dir, indexFile), text, 0o600))
		x, err := Read(dir)
		if err != nil || x.Len() != len(want) || x.Position(logName(number+1)) != -1 {
			t.Fatalf("seed %d: read %d files (%v), want %d", seed, x.Len(), err, len(want))
		}
		for n, name := range want {
			if x.Name(n) != name || x.Position(name) != n {
				t.Fatalf("seed %d: file %d is %s, and %s is file %d", seed, n, x.Name(n), name, x.Position(name))
			}
		}
	}
}

func TestBackwardPassesOverNewFilesWithFewProbes(t *testing.T) {
	var x Index
	x.add(parseName(logName(1)), 40_000)
	for newest, want := range map[int][]string{0: nil, 2: {logName(2), logName(1)}} {
		probes := 0
		got := slices.Collect(x.Backward(func(file string) bool { probes++; return file > logName(newest) }))
		if !slices.Equal(got, want) || probes > 20 {
			t.Errorf("got %v after %d probes, want %v after at most 20", got, probes, want)
		}
	}
}

func TestSizesFollowRotationsPurgesResetsAndDeletions(t *testing.T) {
	var sizes Sizes
	dir := t.TempDir()
	write := func(first, last, size int) {
		for n := first; n <= last; n++ {
			must(t, os.WriteFile(filepath.Join(dir, logName(n)), make([]byte, size), 0o600))
		}
	}
	expect := func(after string, first, last int, want uint64) {
		t.Helper()
		writeIndex(t, dir, first, last)
		if got, err := sizes.Measure(dir); err != nil || got.Bytes != want || got.Len() != last-first+1 || got.ActiveNumber() != last {
			t.Errorf("after %s: %+v (%v), want %d bytes", after, got, err, want)
		}
	}
	write(1, 100, 10)
	expect("the start", 1, 100, 1000)
	write(100, 102, 20)
	expect("rotations", 1, 102, 1050)
	expect("a purge", 11, 102, 950)
	must(t, os.Remove(filepath.Join(dir, logName(11))))
	expect("a deletion", 11, 102, 940)
	expect("a truncation", 11, 101, 920)
	write(1, 110, 3)
	expect("a reset and a purge", 11, 110, 300)
	expect("a purge of all", 110, 110, 3)
}

// Each line that is parsed and each file that is examined allocates.
func TestAMeasurementCostsTheSameWithTenTimesTheLogs(t *testing.T) {
	cost := func(files int) float64 {
		var sizes Sizes
		dir := t.TempDir()
		writeIndex(t, dir, 1001, 1000+files)
		return testing.AllocsPerRun(5, func() {
			_, err := sizes.Measure(dir)
			must(t, err)
		})
	}
	if few, many := cost(4000), cost(40_000); many > 1.3*few {
		t.Errorf("%.0f allocations with 40,000 logs, and %.0f with 4,000", many, few)
	}
}
