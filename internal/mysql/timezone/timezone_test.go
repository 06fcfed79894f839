package timezone

import (
	"archive/zip"
	"io/fs"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The compiled-in files have a rule instead of most transitions, unlike those of a system.
func TestRulesMatchTheCompiledInZones(t *testing.T) {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	check(t, err)
	files, err := zip.OpenReader(filepath.Join(strings.TrimSpace(string(root)), "lib/time/zoneinfo.zip"))
	check(t, err)
	defer files.Close()
	const maxTransitions = 370 // The server's TZ_MAX_TIMES.
	for _, name := range names {
		data, err := fs.ReadFile(files, name)
		check(t, err)
		location, err := time.LoadLocationFromTZData(name, data)
		check(t, err)
		r := rulesOf(location)
		if len(r.transitions) > maxTransitions {
			t.Errorf("%s has %d transitions", name, len(r.transitions))
		}
		for i, from := range r.transitions {
			first, end := max(from.at, 0), int64(math.MaxInt32)
			if i+1 < len(r.transitions) {
				end = r.transitions[i+1].at
			}
			moments := []int64{end - 1}
			for at := first; at < end; at += 30 * 86400 {
				moments = append(moments, at)
			}
			for _, at := range moments {
				if _, want := time.Unix(at, 0).In(location).Zone(); r.types[from.localType].offset != want {
					t.Fatalf("%s at %d: offset %d, want %d", name, at, r.types[from.localType].offset, want)
				}
			}
		}
	}
}

func TestStatementsAddOnlyWhatIsMissing(t *testing.T) {
	var loaded [][]string
	for _, name := range names {
		loaded = append(loaded, []string{strings.ToUpper(name), "7"})
	}
	statements, err := Statements(loaded)
	if err != nil || len(statements) > 0 {
		t.Errorf("nothing is missing: %d statements, %v", len(statements), err)
	}
	loaded[slices.Index(names, "UTC")] = []string{"the user's zone", "900"}
	statements, err = Statements(loaded)
	check(t, err)
	want := []string{
		"DELETE FROM mysql.time_zone WHERE Time_zone_id > 900",
		"INSERT INTO mysql.time_zone_name (Name, Time_zone_id) VALUES ('UTC',901)",
	}
	if got := []string{statements[0], statements[len(statements)-1]}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStatementsFitTheSmallestPacket(t *testing.T) {
	statements, err := Statements(nil)
	check(t, err)
	longest := slices.MaxFunc(statements, func(a, b string) int { return len(a) - len(b) })
	if len(longest) > 1<<20 {
		t.Errorf("a statement has %d bytes", len(longest))
	}
}
