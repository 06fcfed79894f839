package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func read(t *testing.T, pattern string) (text string) {
	paths, err := filepath.Glob(pattern)
	must(t, err)
	for _, path := range paths {
		raw, err := os.ReadFile(path)
		must(t, err)
		text += string(raw)
	}
	return text
}

func TestTheSuitesAgreeWithTheMakefileAndTheTests(t *testing.T) {
	makefile := read(t, "../../Makefile") + read(t, "../../.ci/make/*.mk")
	tests := read(t, "../suite/*_test.go") + read(t, "../sweeps/*_test.go") +
		read(t, "../../instance/manager/*_test.go") + read(t, "../../instance/backup/job/*_test.go")
	var names, commands []string
	for _, l := range layersFor(debian) {
		names = append(names, l.name)
	}
	for _, s := range allSuites(choices{tests: "TestAccess"}) {
		for _, st := range s.steps {
			if slices.Contains(names, st.name) {
				t.Errorf("two steps are named %s", st.name)
			}
			target := strings.Fields(st.make)[0]
			names, commands = append(names, st.name), append(commands, st.make+" ")
			_, recipe, found := strings.Cut(makefile, "\n"+target+":")
			recipe, _, _ = strings.Cut(recipe, "\n\n")
			if !found || strings.Contains(recipe, "$(GO_TEST)") == st.plain {
				t.Errorf("%s: the target %s must exist, and use GO_TEST unless the step is plain", st.name, target)
			}
			for _, test := range slices.Concat(st.only, st.except) {
				if !regexp.MustCompile("func " + test + `\(`).MatchString(tests) {
					t.Errorf("%s: there is no test %s", st.name, test)
				}
			}
			for _, folder := range regexp.MustCompile(`\./[\w/]+`).FindAllString(st.make, -1) {
				if _, err := os.Stat("../../" + folder); err != nil {
					t.Errorf("%s: %v", st.name, err)
				}
			}
		}
	}
	features := regexp.MustCompile(` Feature = "(\w+)"`).FindAllStringSubmatch(read(t, "../internal/labtest/tier.go"), -1)
	var listed []string
	for _, f := range features {
		if listed = append(listed, f[1]); !slices.Contains(commands, feature(f[1]).make+" ") {
			t.Errorf("no slice runs the feature %s", f[1])
		}
	}
	if !strings.Contains(makefile, "\nFEATURES := "+strings.Join(listed, " ")+"\n") {
		t.Errorf("the Makefile must have the features %v", listed)
	}
}

func TestTheLabRunsOnePackageAtATimeAndTheSweepsOnlyInTheExtendedTier(t *testing.T) {
	if !strings.Contains(read(t, "../../.ci/make/lab.mk"), "-p 1 ./suite ./sweeps,./suite)") {
		t.Error("test-e2e must run both packages with -p 1, and only the suite in the quick tier")
	}
	if quick := regexp.MustCompile(`\bquick\(|\bQuick:`).FindString(read(t, "../sweeps/*_test.go")); quick != "" {
		t.Errorf("e2e/sweeps has %q, but the quick tier does not run that package: move the test to e2e/suite", quick)
	}
}

func TestDailyRunsTakeEverySliceInTurn(t *testing.T) {
	suites, day := allSuites(choices{}), time.Date(2030, 1, 2, 3, 0, 0, 0, time.UTC)
	seen := map[string]bool{}
	for n := range len(suites) - 1 {
		s, err := choose(suites, "", day.AddDate(0, 0, n))
		must(t, err)
		seen[s.name] = true
	}
	if len(seen) != len(suites)-1 || seen["gate"] {
		t.Errorf("%d days run %v", len(suites)-1, seen)
	}
	if _, err := choose(suites, "typo", day); err == nil || !strings.Contains(err.Error(), "failover") {
		t.Errorf("got %v, want the names of the slices", err)
	}
}
