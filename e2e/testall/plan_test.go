package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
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

func TestThePlanAgreesWithTheMakefileAndTheSuite(t *testing.T) {
	makefile := read(t, "../../Makefile") + read(t, "../../.ci/make/*.mk")
	suite := read(t, "../suite/*_test.go") + read(t, "../sweeps/*_test.go") + read(t, "../internal/labtest/tier.go")
	if !strings.Contains(makefile, "\nFEATURES := "+strings.Join(features, " ")+"\n") || strings.Count(suite, ` Feature = "`) != len(features) {
		t.Error("the Makefile, the suite and the plan must have the same features")
	}
	targets := []string{"test-lab"} // only combines others
	for _, st := range fullPlan() {
		target := strings.Fields(st.make)[0]
		targets = append(targets, target)
		_, recipe, found := strings.Cut(makefile, "\n"+target+":")
		recipe, _, _ = strings.Cut(recipe, "\n\n")
		if !found || strings.Contains(recipe, "$(GO_TEST)") == st.plain {
			t.Errorf("%s: the target %s must exist, and use GO_TEST unless the step is plain", st.name, target)
		}
		for _, name := range st.except {
			test, sub, _ := strings.Cut(name, "/")
			if !regexp.MustCompile("func "+test+`\(`).MatchString(suite) || !strings.Contains(suite, strings.ReplaceAll(sub, "_", " ")) {
				t.Errorf("%s: the suite has no %s", st.name, name)
			}
		}
	}
	layers := strings.Join(regexp.MustCompile(`.*\.ci/layers.*`).FindAllString(makefile+read(t, "../../.ci/run"), -1), " ")
	for _, l := range layersFor(debian) {
		layers += " " + l.make
	}
	for _, target := range regexp.MustCompile(`lint|test-[\w-]+`).FindAllString(layers+" test-mysql57 test-race test-lab-end", -1) {
		if !slices.Contains(targets, target) {
			t.Errorf("no step runs %s", target)
		}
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

func TestTheNightlyWorkflowRunsEachStepOnce(t *testing.T) {
	var got []string
	for _, job := range regexp.MustCompile(`make test-all STEPS='(.*)'`).FindAllStringSubmatch(read(t, "../../.github/workflows/nightly.yaml"), -1) {
		steps, err := fullPlan().choose(strings.Fields(job[1]), "")
		must(t, err)
		got = append(got, steps.names()...)
	}
	slices.Sort(got)
	if want := slices.Sorted(slices.Values(fullPlan().names())); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestStepsAreSelectedByPatternAndFeature(t *testing.T) {
	for _, c := range []struct{ patterns, feature, want string }{
		{"", "backup", "mysql-core mysql-backup e2e-backup"},
		{"", "mariadb", "mariadb-11.8 mariadb-10.11 e2e-mariadb"},
		{"lab", "operator", "e2e-operator release"},
		{"*-backup lint", "", "lint mysql-backup e2e-backup on-mariadb-backup"},
		{"lint typo", "", ""},
		{"", "typo", ""},
	} {
		steps, err := fullPlan().choose(strings.Fields(c.patterns), c.feature)
		if got := strings.Join(steps.names(), " "); got != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}
