package main

import (
	"fmt"
	"slices"
	"strings"
)

// This file lists what the gate and each slice run. A step's name is unique among all suites and the layers of make test.

const (
	extended = " CNMSQL_TEST_ALL=1"
	mariadb  = " FLAVOR=mariadb"
	// The groups of packages whose tests start a server.
	managerPackages = "./instance/manager%,./instance/provision%"
	backupPackages  = "./instance/backup/%,./instance/dump%,./instance/replicacluster%"
	mariadbPackages = "./instance/replication/relaylog,./instance/replication/cancelguard,./instance/backup/mariabackup," +
		"./instance/server/program,./instance/monitoring/lag"
	racePackages = "./instance/replication,./instance/replication/leaseholder,./instance/backup/archiver,./controllers/runtime/observer,./internal/proxy%"

	storedBackups = "TestAStoreOfAReleaseRestores"
	releaseTest   = "TestReleaseInstallsFromARegistry"
	sweeps        = `TestSweep\w+`
)

var (
	// notInAFeature are the lab's tests that have a target or a step of their own, and its unit tests. Those would let a
	// step pass that ran nothing else.
	notInAFeature = []string{
		releaseTest, "TestSoak", "TestGuideRunsOnALaptop",
		"TestManualPagesHaveAStepForEachBlock", "TestEverySpecFieldHasACaseOrAReason", "TestWithoutLineDropsNestedLines",
		"TestGuideHasTheCommandsOfItsSteps", `TestAGuideOutput\w+`, "TestInstancesSwapNamesOnlyAfterTheOperatorHasChosenAPrimary",
		"TestEveryRunbookIsAccountedFor", "TestQuotedRemediesAreOnThePage", "TestOneLeakForEachFaultIsGrowthButASpikeIsNot",
	}
	// changes are the tests of the feature operations that restart or move instances.
	changes = []string{`TestRollout\w+`, `TestVolumes\w+`, "TestResizeInPlace", "TestServerUpgrade", "TestUpgradeRehearsal", "TestCatalogUpdateStopsAtABadImage"}
	// byFlavor are the lab tests whose result can differ on MariaDB.
	byFlavor = []string{
		"TestTheSmallestManifestLosesNothing", "TestWritesResume", "TestAQueryTimeoutMakesNoWaitingCommitSucceed", "TestProxy",
		"TestAStoreAloneSurvivesADisaster", "TestRestoreSurvivesAFailoverAndRunsOnce", "TestASnapshotBackupUnderLoadRecoversToAPointInTime",
		"TestDeclaredAccounts", "TestPasswordsFollowTheirSecrets", "TestVolumesAreAdopted", "TestManagersAreUpgradedInPlace", "TestOperatorUpgrade",
	}
)

// allSuites returns the gate, and then the slices.
func allSuites(c choices) []suite {
	return slices.Concat([]suite{{"gate", gate(c)}}, serverSlices(), labSlices())
}

// gate has a judge for every kind of fault. It must pass on one commit before a release.
func gate(c choices) plan {
	seed := fmt.Sprintf(" SEED=%d", c.seed)
	p := plan{
		{name: "lint", make: "lint", plain: true},
		{name: "test", make: "test SLOW=1", plain: true},
		{name: "simulators", make: "sim-all PERCENT=2" + seed, plain: true},
		{name: "recovery-model", make: "sim-recovery HISTORIES=3000" + seed, plain: true},
		{name: "race", make: "test-race PACKAGES=" + racePackages},
		servers("relay-log", "PACKAGES=./instance/replication/relaylog"),
		servers("shutdown", "PACKAGES=./instance/manager", `Test\w*(Shut|Stop)\w*`),
		servers("stored-backups", "PACKAGES=./instance/backup/job", storedBackups),
		{name: "mariadb-main", make: "test-mysql" + mariadb},
		servers("mariadb-own", "PACKAGES="+mariadbPackages+mariadb),
		servers("mariadb-stored-backups", "PACKAGES=./instance/backup/job"+mariadb, storedBackups),
		{name: "lab-main", make: "test-e2e", phase: inLab, except: notInAFeature},
		lab("guide", "", "TestGuideRunsAsWritten"),
		lab("group", "", "TestGroupReplacesAPartitionedPrimary"),
		// It skips once a chaos run has left its Cluster.
		lab("upgrade", "", "TestOperatorUpgrade"),
	}
	if tests := strings.Fields(c.tests); len(tests) > 0 {
		p = append(p, lab("changed", "", tests...))
	}
	return append(p,
		step{name: "chaos-mysql", make: "chaos DURATION=8m ARCHIVE=1" + seed, phase: inLab, plain: true},
		step{name: "chaos-mariadb", make: "chaos DURATION=8m SMALLEST=3" + mariadb + seed, phase: inLab, plain: true},
		step{name: "up", make: "test-up", phase: afterLab},
	)
}

// serverSlices have the extended tests that need no lab.
func serverSlices() []suite {
	others := "PACKAGES=% EXCEPT=" + managerPackages + "," + backupPackages
	return []suite{
		alone(servers("mysql-manager", "PACKAGES="+managerPackages)),
		{"mysql-backup", plan{servers("mysql-backup", "PACKAGES="+backupPackages), {name: "mysql-5.7", make: "test-mysql57" + extended}}},
		alone(servers("mysql-other", others)),
		alone(servers("mariadb-manager", "PACKAGES="+managerPackages+mariadb)),
		alone(servers("mariadb-backup", "PACKAGES="+backupPackages+mariadb)),
		{"mariadb-other", plan{
			servers("mariadb-other", others+mariadb),
			{name: "mariadb-10.11-main", make: "test-mysql MARIADB_VERSION=10.11" + mariadb},
			servers("mariadb-10.11-own", "MARIADB_VERSION=10.11 PACKAGES="+mariadbPackages+mariadb),
		}},
		{"tools", plan{
			{name: "all-units", make: "test-unit ALL_LAYERS=1" + extended},
			{name: "all-envtests", make: "test-envtest" + extended},
			{name: "all-races", make: "test-race"},
			{name: "scaffold", make: "test-scaffold", plain: true},
		}},
	}
}

// labSlices have the extended tests of the lab.
func labSlices() []suite {
	return []suite{
		{"cluster", plan{feature("cluster"), feature("maintenance"), feature("security"), feature("mariadb")}},
		{"failover", plan{feature("failover")}},
		{"groups", plan{feature("group")}},
		{"replica", plan{feature("replica")}},
		{"operator", plan{feature("operator"), lab("release", "", releaseTest)}},
		{"backup", plan{feature("backup", sweeps)}},
		alone(lab("backup-sweeps", " FEATURE=backup", sweeps)),
		{"operations", plan{feature("operations", append([]string{sweeps}, changes...)...)}},
		alone(lab("changes", " FEATURE=operations", changes...)),
		alone(lab("operations-sweeps", " FEATURE=operations", sweeps)),
		alone(lab("on-mariadb", mariadb, byFlavor...)),
		{"platforms", plan{
			{name: "demo", make: "test-demo", phase: inLab, plain: true},
			{name: "main-on-mariadb", make: "test-e2e" + mariadb, phase: inLab, except: notInAFeature},
			{name: "main-on-mysql-8.4", make: "test-e2e MYSQL_VERSION=8.4", phase: inLab, except: notInAFeature},
			{name: "lab-end", make: "test-lab-end", phase: afterLab, plain: true},
		}},
	}
}

func alone(s step) suite { return suite{s.name, plan{s}} }

// servers returns a step with extended tests on real servers.
func servers(name, variables string, only ...string) step {
	return step{name: name, make: "test-mysql " + variables + extended, only: only}
}

// lab returns a step with some extended tests of the lab.
func lab(name, variables string, only ...string) step {
	return step{name: name, make: "test-e2e" + variables + extended, phase: inLab, only: only}
}

// feature returns a step with the lab tests of a value of FEATURE.
func feature(name string, except ...string) step {
	s := lab("e2e-"+name, " FEATURE="+name)
	s.except = slices.Concat(notInAFeature, except)
	return s
}
