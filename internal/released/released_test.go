package released

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "add the names that the manual shows to testdata/names.txt")

const root = "../../"

// surface is a set of names that users depend on. Each is a line that starts with its kind.
type surface map[string]bool

func (s surface) add(format string, args ...any) { s[fmt.Sprintf(format, args...)] = true }

func TestReleasedNamesStillExist(t *testing.T) {
	s := surface{}
	s.addCRDs(t)
	s.addMetrics(t)
	s.addPlugin()
	s.addSource(t)
	const list = "testdata/names.txt"
	text, err := os.ReadFile(list)
	must(t, err)
	promised := strings.Split(strings.TrimSpace(string(text)), "\n")
	for _, line := range promised {
		if !s[line] {
			t.Errorf("released, but no longer exposed: %s", line)
		}
	}
	if *update {
		all := slices.Compact(slices.Sorted(slices.Values(append(promised, s.shown(t)...))))
		must(t, os.WriteFile(list, []byte(strings.Join(all, "\n")+"\n"), 0o600))
	}
}

// shown returns the names whose last part is a word in the manual, except for the fields that it marks as private.
func (s surface) shown(t *testing.T) []string {
	t.Helper()
	words, word := map[string]bool{}, regexp.MustCompile(`[\w-]+`)
	for _, pattern := range []string{"*.md", "guide/*.md", "topics/*.md", "reference/*.md"} {
		pages, err := filepath.Glob(root + "docs/" + pattern)
		must(t, err)
		for _, page := range pages {
			text, err := os.ReadFile(page)
			must(t, err)
			for _, w := range word.FindAllString(string(text), -1) {
				words[w] = true
			}
		}
	}
	reference, err := os.ReadFile(root + "docs/reference/api.md")
	must(t, err)
	private := regexp.MustCompile("(?m)^\\| `(status\\.\\w+).*\\*\\*Private\\.").FindAllStringSubmatch(string(reference), -1)
	return slices.DeleteFunc(slices.Collect(maps.Keys(s)), func(name string) bool {
		parts := word.FindAllString(name, -1)
		marked := func(row []string) bool {
			return len(parts) > 4 && parts[2] == "Cluster" && parts[3]+"."+parts[4] == row[1]
		}
		return !words[parts[len(parts)-1]] || slices.ContainsFunc(private, marked)
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
