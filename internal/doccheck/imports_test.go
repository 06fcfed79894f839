package doccheck

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "cnmsql.co/operator/"

// goPackage is the part of go list's output that these tests use.
type goPackage struct {
	ImportPath string
	Imports    []string
	Deps       []string
}

// runServers are the folders that run mysqld or serve for it.
var runServers = []string{
	"instance/replication", "instance/server/mysql", "instance/server/mysqld", "instance/provision", "instance/control", "instance/monitoring", "instance/manager",
}

// borders list the packages of this module that a package never imports, directly or through others.
var borders = []struct{ from, never []string }{
	{[]string{"api"}, []string{"controllers", "instance", "plugin", "webhooks", "cmd", "internal/mysql", "internal/protocol"}},
	{[]string{"internal/mysql/gtid", "internal/mysql/flavor"}, []string{"api", "controllers", "plugin", "webhooks", "cmd"}},
	{[]string{"instance", "internal"}, []string{"controllers", "plugin", "webhooks", "cmd"}},
	{[]string{"controllers"}, append([]string{"plugin", "cmd"}, runServers...)},
	{[]string{"webhooks"}, append([]string{"controllers", "plugin", "cmd"}, runServers...)},
	{[]string{"plugin"}, append([]string{"cmd"}, runServers...)},
}

func TestGTIDKnowsOnlyTheStandardLibrary(t *testing.T) {
	for _, d := range list(t)[module+"internal/mysql/gtid"].Deps {
		if first, _, _ := strings.Cut(d, "/"); strings.Contains(first, ".") && !strings.HasPrefix(d, module) {
			t.Errorf("internal/mysql/gtid depends on %s", d)
		}
	}
}

func TestDecisionsDependOnNoClient(t *testing.T) {
	for _, d := range list(t)[module+"controllers/topology/decide"].Deps {
		for _, never := range []string{"k8s.io/client-go", "sigs.k8s.io/controller-runtime"} {
			if within(d, never) {
				t.Errorf("controllers/topology/decide depends on %s", d)
			}
		}
	}
}

// See docs/internals/adr/0026-cloud-store-libraries.md.
func TestTheInstanceManagerHasNoLargeClientLibrary(t *testing.T) {
	for _, d := range list(t)[module+"cmd/instance"].Deps {
		for _, never := range []string{"google.golang.org/grpc", "go.opentelemetry.io", "k8s.io/client-go/kubernetes", "sigs.k8s.io/controller-runtime"} {
			if within(d, never) {
				t.Errorf("cmd/instance depends on %s", d)
			}
		}
	}
}

func TestBordersBetweenOurPackagesAreKept(t *testing.T) {
	for path, p := range list(t) {
		ours := strings.TrimPrefix(path, module)
		for _, b := range borders {
			if !slices.ContainsFunc(b.from, func(f string) bool { return within(ours, f) }) {
				continue
			}
			for _, d := range p.Deps {
				reached, is := strings.CutPrefix(d, module)
				if is && slices.ContainsFunc(b.never, func(n string) bool { return within(reached, n) }) {
					t.Errorf("%s reaches %s", ours, reached)
				}
			}
		}
	}
}

// The plugin applies the operator's rules, but must not contain its reconcilers.
func TestThePluginImportsOnlyPurePackagesOfTheOperator(t *testing.T) {
	reached, pure := 0, purePackages(t)
	for path, p := range list(t) {
		if !within(strings.TrimPrefix(path, module), "plugin") {
			continue
		}
		for _, d := range p.Deps {
			if ours, is := strings.CutPrefix(d, module); is && within(ours, "controllers") {
				reached++
				if !slices.Contains(pure, ours) {
					t.Errorf("%s reaches %s", path, ours)
				}
			}
		}
	}
	if reached == 0 {
		t.Error("the plugin imports no package of the operator, so this test checks nothing")
	}
}

func within(path, prefix string) bool { return path == prefix || strings.HasPrefix(path, prefix+"/") }

// lookAtSources makes the cached test result depend on the sources. go test tracks only the files that the test itself
// accesses, not those that go list reads.
// It stays out of the checkout's root, where dist changes in every run.
func lookAtSources() error {
	var errs []error
	for _, dir := range []string{"api", "cmd", "config", "controllers", "instance", "internal", "plugin", "webhooks", "go.mod"} {
		errs = append(errs, filepath.WalkDir("../../"+dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") {
				return err
			}
			_, err = os.Stat(path)
			return err
		}))
	}
	return errors.Join(errs...)
}

// list is every package of the module by its path.
func list(t *testing.T) map[string]goPackage {
	t.Helper()
	packages, err := listed()
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

// listed asks go list once for all tests.
var listed = sync.OnceValues(func() (map[string]goPackage, error) {
	if err := lookAtSources(); err != nil {
		return nil, err
	}
	c := exec.Command("go", "list", "-json=ImportPath,Imports,Deps", "./...")
	c.Dir = "../.."
	var errs bytes.Buffer
	c.Stderr = &errs
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %s", err, errs.String())
	}
	packages := map[string]goPackage{}
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var p goPackage
		err := dec.Decode(&p)
		if errors.Is(err, io.EOF) {
			return packages, nil
		}
		if err != nil {
			return nil, err
		}
		packages[p.ImportPath] = p
	}
})
