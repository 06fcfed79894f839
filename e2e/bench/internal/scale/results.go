package scale

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// figures are measurements by name.
type figures map[string]float64

// The figures that several files use. figureWork is a baseline's time without its cleanup.
const (
	figureRate        = "commits/s"
	figureP99         = "p99 ms"
	figureGap         = "longest gap s"
	figureSteal       = "steal %"
	figureJob         = "Job s"
	figureWork        = "work s"
	figureStored      = "stored MiB"
	figureFirstWrite  = "first write s"
	figureArchiveNear = "MiB/s without latency"
	figureArchiveFar  = "MiB/s with latency"
)

func (f figures) String() string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(f)) {
		parts = append(parts, fmt.Sprintf("%s %.1f", name, f[name]))
	}
	return strings.Join(parts, ", ")
}

// result is one step of one case, and one line of the results file.
type result struct {
	Flavor  api.Flavor
	Case    benchCase
	Step    string
	Seconds float64
	Figures figures
	// Memory, Read and Written are those of an observation.
	Memory, Read, Written figures
	Profile               []string `json:",omitempty"`
	Error                 string   `json:",omitempty"`
	LastLines             []string `json:",omitempty"`
}

func (r result) String() string {
	lines := append([]string{
		fmt.Sprintf("%s %s %s: %.1f s; %s", r.Flavor, r.Case, r.Step, r.Seconds, r.Figures),
		fmt.Sprintf("MiB of memory: %s; read: %s; written: %s", r.Memory, r.Read, r.Written),
	}, r.Profile...)
	if r.Error != "" {
		lines = append(append(lines, "FAILED: "+r.Error), r.LastLines...)
	}
	return strings.Join(lines, "\n    ") + "\n"
}

func openForAppend(path string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}

func appendResult(path string, r result) error {
	file, err := openForAppend(path)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(file).Encode(r), file.Close())
}

// readResults returns the latest result of each step in a file.
func readResults(path string) (all []result, err error) {
	text, err := os.ReadFile(path)
	for line := range strings.Lines(string(text)) {
		var r result
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			return all, fmt.Errorf("reading %s: %w", path, err)
		}
		all = append(slices.DeleteFunc(all, func(old result) bool { return old.is(r.Flavor, r.Case, r.Step) }), r)
	}
	return all, err
}

func (r result) is(flavor api.Flavor, c benchCase, step string) bool {
	return r.Flavor == flavor && r.Case == c && r.Step == step
}
