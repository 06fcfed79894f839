package suite

import (
	"os"
	"testing"
)

// feature is a value of FEATURE in the Makefile.
type feature string

const (
	featureCluster     feature = "cluster"     // bootstrap, validation, Services, scaling, metrics
	featureFailover    feature = "failover"    // switchover, failover, semi-synchronous replication
	featureMaintenance feature = "maintenance" // restart, drain, hibernation, fencing, reinit
	featureSecurity    feature = "security"    // certificates, RBAC, admission
	featureOperator    feature = "operator"    // installation and restarts of the operator
	featureBackup      feature = "backup"      // backups, archiving, recovery
	featureMariaDB     feature = "mariadb"     // what only MariaDB has, whatever FLAVOR is
	featureOperations  feature = "operations"  // rollouts, upgrades, volumes, accounts, monitoring
	featureGroup       feature = "group"       // the mode groupReplication
	featureReplica     feature = "replica"     // replica clusters, external replicas
)

// tier decides when a test runs.
type tier struct {
	feature feature
	quick   bool
}

// quick is the tier of a main path through a feature: it runs in make ci.
func quick(f feature) tier { return tier{feature: f, quick: true} }

// extended is the tier of every other test: it runs in make test-all and make e2e.
func extended(f feature) tier { return tier{feature: f} }

func (r tier) selected() bool {
	only := feature(os.Getenv("CNMSQL_FEATURE"))
	return (only == "" || only == r.feature) && (r.quick || os.Getenv("CNMSQL_TEST_ALL") == "1")
}

// require skips a test that is not selected.
func (r tier) require(t *testing.T) {
	t.Helper()
	if !r.selected() {
		t.Skipf("runs in make test-all: FEATURE=%s", r.feature)
	}
}

// parallelTests limits the top-level tests that run at once.
var parallelTests chan struct{}

// parallel is require for a top-level test that affects only its own Clusters. It runs beside others of its kind, after
// the tests that affect the shared Cluster, the operator, the nodes or the API server.
func (r tier) parallel(t *testing.T) {
	t.Helper()
	r.require(t)
	t.Parallel()
	parallelTests <- struct{}{}
	t.Cleanup(func() { <-parallelTests })
}

// of puts a test in the tier.
func (r tier) of(test func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) {
		r.require(t)
		test(t)
	}
}
