package labtest

import (
	"os"
	"testing"
)

// Feature is a value of FEATURE in the Makefile.
type Feature string

// The features.
const (
	FeatureCluster     Feature = "cluster"     // bootstrap, validation, Services, scaling, metrics
	FeatureFailover    Feature = "failover"    // switchover, failover, semi-synchronous replication
	FeatureMaintenance Feature = "maintenance" // restart, drain, hibernation, fencing, reinit
	FeatureSecurity    Feature = "security"    // certificates, RBAC, admission
	FeatureOperator    Feature = "operator"    // installation and restarts of the operator
	FeatureBackup      Feature = "backup"      // backups, archiving, recovery
	FeatureMariaDB     Feature = "mariadb"     // what only MariaDB has, whatever FLAVOR is
	FeatureOperations  Feature = "operations"  // rollouts, upgrades, volumes, accounts, monitoring
	FeatureGroup       Feature = "group"       // the mode groupReplication
	FeatureReplica     Feature = "replica"     // replica clusters, external replicas
)

// Tier decides when a test runs.
type Tier struct {
	Feature Feature
	// Quick is set for a main path through the feature, which make ci runs.
	Quick bool
}

// Extended is the tier of the tests that only make gate, make slice and make e2e run.
func Extended(f Feature) Tier { return Tier{Feature: f} }

// Selected reports whether this run includes the tier.
func (r Tier) Selected() bool {
	only := Feature(os.Getenv("CNMSQL_FEATURE"))
	return (only == "" || only == r.Feature) && (r.Quick || os.Getenv("CNMSQL_TEST_ALL") == "1")
}

// Require skips a test that is not selected.
func (r Tier) Require(t *testing.T) {
	t.Helper()
	if !r.Selected() {
		t.Skipf("runs in make e2e: FEATURE=%s", r.Feature)
	}
}

// Parallel is Require for a top-level test that affects only its own Clusters. It runs beside others of its kind, after
// the tests that affect the shared Cluster, the operator, the nodes or the API server.
func (r Tier) Parallel(t *testing.T) {
	t.Helper()
	r.Require(t)
	t.Parallel()
	parallelTests <- struct{}{}
	t.Cleanup(func() { <-parallelTests })
}

// parallelTests limits the top-level tests that run at once.
var parallelTests chan struct{}
