package compat

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

// These files are also compiled inside every released commit (see record.sh), so they may use only what the oldest
// release exports.

var record = flag.String("record", "", "write the names that this tree exposes to `file` instead of checking them")

// surface is a set of names that users depend on. Each is a line that starts with its kind.
type surface map[string]bool

func (s surface) add(format string, args ...any) { s[fmt.Sprintf(format, args...)] = true }

func TestReleasedNamesStillExist(t *testing.T) {
	s := surface{}
	s.addCRDs(t)
	s.addMetrics(t)
	s.addPlugin()
	s.addControlMessages()
	s.addSource(t)
	if *record != "" {
		must(t, os.WriteFile(*record, []byte(strings.Join(slices.Sorted(maps.Keys(s)), "\n")+"\n"), 0o600))
		return
	}
	released, err := os.ReadFile("testdata/released.txt")
	must(t, err)
	kinds := map[string]bool{}
	for line := range strings.SplitSeq(strings.TrimSpace(string(released)), "\n") {
		if strings.HasPrefix(line, "#") {
			continue
		}
		kind, _, _ := strings.Cut(line, " ")
		kinds[kind] = true
		if !s[line] {
			t.Errorf("released, but no longer exposed: %s", line)
		}
	}
	for _, kind := range []string{
		"crd", "field", "enum", "condition", "reason", "event", "label", "annotation", "finalizer", "log",
		"metric", "operator-flag", "route", "control-field", "verb", "plugin-flag",
	} {
		if !kinds[kind] {
			t.Errorf("testdata/released.txt lists no %s: fix the collector and run compat/record.sh", kind)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
