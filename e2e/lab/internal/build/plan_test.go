package build

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestPackagesArePreferredToCompiling(t *testing.T) {
	for _, tt := range []struct {
		want       string
		micromamba bool
		version    string
		compiled   string
	}{
		{"", true, "1.34.3", "apps certmanager"},
		{"1.33", true, "1.33.4", "apps certmanager"},
		{"v1.33.4", true, "1.33.4", "apps certmanager"},
		{"1.36", true, "1.36.3", "apps certmanager kubernetes"},
		{"", false, "1.36.3", "apps certmanager kubernetes coredns"},
	} {
		p, err := choose(tt.want, func(download) bool { return tt.micromamba })
		if err != nil {
			t.Fatalf("%+v: %v", tt, err)
		}
		var compiled []string
		have := map[string]bool{}
		for _, part := range p.parts {
			compiled = append(compiled, part.name)
			for name := range part.files() {
				have[name] = true
			}
		}
		if got := strings.Join(compiled, " "); p.kubernetes != tt.version || got != tt.compiled {
			t.Errorf("%+v: version %s, compiles %s", tt, p.kubernetes, got)
		}
		for _, d := range p.downloads {
			for name := range d.files {
				have[name] = true
			}
		}
		for _, name := range neededPrograms() {
			if !have[name] {
				t.Errorf("%+v: nothing provides %s", tt, name)
			}
		}
	}
}

// neededPrograms are those that the lab runs or puts into images.
func neededPrograms() []string {
	names := slices.Concat(kubernetesPrograms, []string{"etcd", "containerd", "ctr", "runc", "cni/bridge"})
	for _, s := range images(sources{bin: "/bin", mysqlRoot: "/root", mysqlVersion: "9.7.4-2"}) {
		for _, f := range s.Files {
			if name, ok := strings.CutPrefix(f.Source, "/bin/"); ok {
				names = append(names, name)
			}
		}
	}
	return names
}

func TestAVersionThatIsNotAvailableIsRefusedWithARemedy(t *testing.T) {
	for want, remedy := range map[string]string{"1.33": "needs micromamba", "1.30": "1.33, 1.34, 1.36", "1.33.9": "1.33, 1.34, 1.36"} {
		if _, err := choose(want, func(download) bool { return false }); err == nil || !strings.Contains(err.Error(), remedy) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestADownloadKeepsOnlyItsProgramsAndIsFetchedOnce(t *testing.T) {
	source := t.TempDir()
	calls := filepath.Join(source, "calls")
	script := "#!/bin/sh\necho $2 >>" + calls + "\nmkdir -p $1/bin && touch $1/bin/real $1/README && ln -s real $1/bin/x\n"
	if err := os.Mkdir(filepath.Join(source, "packages"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(source, "packages", conda), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	b := &builder{Options: Options{Source: source, Say: t.Logf}, cache: cache{t.TempDir()}}
	d := download{name: "x", script: conda, args: []string{"x=1"}, files: map[string]string{"x": "bin/x"}}
	for range 2 {
		out, err := b.downloadAll(t.Context(), []download{d})
		if err != nil {
			t.Fatal(err)
		}
		if es, err := os.ReadDir(out[0].dir); err != nil || len(es) != 1 || !es[0].Type().IsRegular() {
			t.Errorf("kept %v, %v", es, err)
		}
	}
	if got, err := os.ReadFile(calls); err != nil || string(got) != "x=1\n" {
		t.Errorf("calls: %q, %v", got, err)
	}
	t.Setenv("PATH", "")
	if !b.available(d) || b.available(packagedCoreDNS) {
		t.Error("without micromamba, exactly the cached download must be available")
	}
}

// With the same versions, Go's build cache has most of the add-ons once the operator is compiled.
func TestAddonsUseTheModuleVersionsOfTheOperator(t *testing.T) {
	requirements := func(file string) map[string]string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		versions := map[string]string{}
		for _, m := range regexp.MustCompile(`(?m)^\t(\S+) (v\S+)`).FindAllStringSubmatch(string(text), -1) {
			versions[m[1]] = m[2]
		}
		return versions
	}
	operator, shared := requirements("../../../../go.mod"), 0
	for module, version := range requirements("../../components/certmanager/go.mod") {
		want, ok := operator[module]
		if ok {
			shared++
		}
		if ok && version != want {
			t.Errorf("%s is %s: in components/certmanager, run go get %s@%s", module, version, module, want)
		}
	}
	if shared == 0 {
		t.Error("no shared module was found")
	}
}
