package main

import (
	"go/types"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// module maps the directory of each package to its source, without the package clause.
type module map[string]string

func (m module) write(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "go.mod"), "module example.test/m\n\ngo 1.26\n")
	for path, source := range m {
		if source != "" {
			writeFile(t, filepath.Join(dir, path, "source.go"), "package "+filepath.Base(path)+"\n"+source)
		}
	}
	return dir
}

func (m module) load(t *testing.T) *types.Package {
	t.Helper()
	e, err := load(m.write(t))
	must(t, err)
	return e
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o750))
	must(t, os.WriteFile(path, []byte(text), 0o700))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const (
	field     = "type Snapshot struct{ Age int }\n"
	method    = "func (Snapshot) Stale() bool { return false }\n"
	function  = "func Decide(Snapshot) {}\n"
	constant  = "const Reason = \"Lost\"\n"
	forwarder = `import "example.test/m/internal/state"
type Snapshot = state.Snapshot
const Reason = state.Reason
var Decide = state.Decide`
)

func TestOnlyIncompatibleChangesAreReported(t *testing.T) {
	base := module{
		"core":          field + method + function + constant,
		"view":          "import \"example.test/m/core\"\nfunc Show(*core.Snapshot) {}",
		"internal/util": "func Help() {}",
	}
	released := base.load(t)
	for name, tc := range map[string]struct {
		change module
		want   string
	}{
		"no change":                {nil, ""},
		"an addition":              {module{"core": base["core"] + "func Explain() {}"}, ""},
		"a removed internal name":  {module{"internal/util": ""}, ""},
		"a move behind aliases":    {module{"core": forwarder, "internal/state": base["core"]}, ""},
		"a removed function":       {module{"core": field + method + constant}, "Decide@core: removed"},
		"a removed package":        {module{"view": ""}, "Show@view: removed"},
		"a changed constant":       {module{"core": field + method + function + `const Reason = "Gone"`}, "Reason@core: value changed"},
		"a changed parameter":      {module{"view": "func Show(int) {}"}, "Show@view: changed"},
		"a method lost in a move":  {module{"core": forwarder, "internal/state": field + function + constant}, "Stale: removed"},
		"a field lost in a move":   {module{"core": forwarder, "internal/state": "type Snapshot struct{}\n" + method + function + constant}, "Age: removed"},
		"a copy instead of a move": {module{"view": field + method + "func Show(*Snapshot) {}"}, "Show@view: changed"},
	} {
		t.Run(name, func(t *testing.T) {
			changed := maps.Clone(base)
			maps.Copy(changed, tc.change)
			changes := incompatible(released, changed.load(t))
			if got := strings.Join(changes, "\n"); (got == "") != (tc.want == "") || !strings.Contains(got, tc.want) {
				t.Errorf("reported %q, want %q", got, tc.want)
			}
		})
	}
}

func TestAMissingReleaseIsReportedWithTheRemedy(t *testing.T) {
	root := module{"core": constant}.write(t)
	script, err := os.ReadFile("../extract.sh")
	must(t, err)
	writeFile(t, filepath.Join(root, "compat", "extract.sh"), string(script))
	writeFile(t, filepath.Join(root, "compat", "releases"), "# comment\n"+strings.Repeat("1", 40)+"\n")
	if err := run(root, io.Discard); err == nil || !strings.Contains(err.Error(), "git fetch --unshallow") {
		t.Errorf("got %v", err)
	}
}
