package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// phase is when a step runs, relative to the lab.
type phase int

const (
	noLab    phase = iota // may run while another invocation uses the lab
	inLab                 // shares one lab with the other steps of this phase
	afterLab              // must not overlap with the lab's steps
)

type step struct {
	name     string
	make     string // the target and its variables
	phase    phase
	plain    bool     // has no Go tests, so its exit code is its result
	features []string // the values of FEATURE that select it
	except   []string // patterns of the tests that another step runs in the same way
}

type plan []step

const releaseTest = "TestReleaseInstallsFromARegistry"

var (
	features = []string{"cluster", "failover", "maintenance", "security", "operator", "backup", "mariadb", "operations", "group", "replica"}
	// untiered are the unit tests of e2e/suite and e2e/sweeps. They would also let a step pass that ran nothing else.
	untiered = []string{
		"TestManualPagesHaveAStepForEachBlock", "TestEverySpecFieldHasACaseOrAReason", "TestWithoutLineDropsNestedLines",
		"TestGuideHasTheCommandsOfItsSteps", `TestAGuideOutput\w+`, "TestInstancesSwapNamesOnlyAfterTheOperatorHasChosenAPrimary",
		"TestEveryRunbookIsAccountedFor", "TestQuotedRemediesAreOnThePage", "TestOneLeakForEachFaultIsGrowthButASpikeIsNot",
	}
	// bothFlavors ignore FLAVOR.
	bothFlavors = []string{
		"TestMigration", "TestRegionsMoveAndMoveBack", "TestRegionIsLost", "TestStandbyFollowsTheArchive", "TestWayOut",
		"TestWordPressMovesFromAHostedService", "TestVerifyComparesTheInstancesUnderWrites",
		"TestDatabaseFromMyloaderIsReportedAndSurvivesASwitchover", "TestNoFalseFailover", `TestSweep\w+`,
	}
)

func featuresExcept(omitted ...string) []string {
	return slices.DeleteFunc(slices.Clone(features), func(f string) bool { return slices.Contains(omitted, f) })
}

func fullPlan() plan {
	p := plan{
		{name: "lint", make: "lint", plain: true},
		{name: "unit", make: "test-unit ALL_LAYERS=1"},
		{name: "alerts", make: "test-alerts"},
		{name: "sim", make: "test-sim", plain: true},
		{name: "mysql-core", make: "test-mysql PART=core", features: featuresExcept("mariadb")},
		{name: "mysql-backup", make: "test-mysql PART=backup", features: []string{"backup"}},
		{name: "mysql-group", make: "test-mysql PART=group", features: featuresExcept("mariadb", "backup")},
		{name: "mysql-other", make: "test-mysql PART=other", features: featuresExcept("mariadb", "backup", "group")},
		{name: "mysql-5.7", make: "test-mysql57", features: []string{"replica"}},
		{name: "mariadb-11.8", make: "test-mysql FLAVOR=mariadb MARIADB_VERSION=11.8", features: []string{"mariadb"}},
		{name: "mariadb-10.11", make: "test-mysql FLAVOR=mariadb MARIADB_VERSION=10.11", features: []string{"mariadb"}},
		{name: "race", make: "test-race"},
		// The demo must delete its Clusters even on a reused lab, or TestOperatorUpgrade skips.
		{name: "demo", make: "test-demo CNMSQL_OWN_LAB=1", phase: inLab, plain: true},
	}
	except := append([]string{releaseTest, "TestSoak", "TestGuideRunsOnALaptop"}, untiered...)
	for _, f := range features {
		p = append(p, step{name: "e2e-" + f, make: "test-e2e FEATURE=" + f, phase: inLab, features: []string{f}, except: except})
	}
	for _, f := range featuresExcept("mariadb", "group") {
		p = append(p, step{name: "on-mariadb-" + f, make: "test-e2e FLAVOR=mariadb FEATURE=" + f, phase: inLab, except: slices.Concat(except, bothFlavors)})
	}
	return append(p,
		step{name: "on-mysql-8.4", make: "test-e2e MYSQL_VERSION=8.4 CNMSQL_TEST_ALL=", phase: inLab,
			except: append([]string{"TestOnClustersOfTheirOwn/MariaDB_switches_over_and_fails_over"}, except...)},
		step{name: "release", make: "test-e2e E2E=-run=" + releaseTest, phase: inLab, features: []string{"operator"}},
		step{name: "up", make: "test-up", phase: afterLab},
		step{name: "lab-end", make: "test-lab-end", phase: afterLab, plain: true},
		step{name: "scaffold", make: "test-scaffold", phase: afterLab, plain: true},
		step{name: "envtest", make: "test-envtest", phase: afterLab},
	)
}

// set is the one of two selections that has the step. The two can run at once.
func (s step) set() string {
	if s.phase == noLab {
		return "no-lab"
	}
	return "lab"
}

func (s step) matches(pattern string) bool {
	matched, _ := path.Match(pattern, s.name) // a malformed pattern matches nothing
	return matched || pattern == s.set()
}

func (p plan) filter(keep func(step) bool) plan {
	return slices.DeleteFunc(slices.Clone(p), func(s step) bool { return !keep(s) })
}

func (p plan) in(ph phase) plan { return p.filter(func(s step) bool { return s.phase == ph }) }

// choose returns the steps that match a pattern and belong to the feature. Either may be empty.
func (p plan) choose(patterns []string, feature string) (plan, error) {
	p = p.filter(func(s step) bool { return feature == "" || slices.Contains(s.features, feature) })
	if len(p) == 0 {
		return nil, fmt.Errorf("FEATURE must be one of: %s", strings.Join(features, " "))
	}
	for _, pattern := range patterns {
		if !slices.ContainsFunc(p, func(s step) bool { return s.matches(pattern) }) {
			return nil, fmt.Errorf("%q matches none of the steps: %s", pattern, strings.Join(p.names(), " "))
		}
	}
	return p.filter(func(s step) bool { return len(patterns) == 0 || slices.ContainsFunc(patterns, s.matches) }), nil
}

func (p plan) names() (names []string) {
	for _, s := range p {
		names = append(names, s.name)
	}
	return names
}

func (p plan) String() string {
	var b strings.Builder
	for _, s := range p {
		fmt.Fprintf(&b, "%-23s %-7s make %s\n", s.name, s.set(), s.make)
	}
	return b.String()
}
