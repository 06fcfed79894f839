package labtest

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega/format"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// Main runs a package's tests, checks the logs of the whole run, and returns the exit code. It lets go test start all
// parallel tests at once, because they limit their concurrency themselves.
func Main(m *testing.M) int {
	flag.Parse()
	if errFlavor != nil {
		fmt.Fprintln(os.Stderr, errFlavor)
		return 2
	}
	if errAtOnce != nil || AtOnce < 1 {
		fmt.Fprintln(os.Stderr, "CNMSQL_AT_ONCE must be a positive number")
		return 2
	}
	parallelTests = make(chan struct{}, AtOnce)
	if err := flag.Set("test.parallel", "100"); err != nil {
		panic(err)
	}
	began := time.Now()
	code := m.Run()
	if e := used.Load(); e != nil {
		if err := checkNothingWasForbidden(e); err != nil {
			fmt.Printf("--- FAIL: the shipped Roles are enough\n%v\n", err)
			code = 1
		}
		if err := e.Lab.DataRaces(); err != nil {
			fmt.Printf("--- FAIL: the programs have no data race\n%v\n", err)
			code = 1
		}
		if err := e.Lab.Panics(began); err != nil {
			fmt.Printf("--- FAIL: no program panics\n%v\n", err)
			code = 1
		}
	}
	return code
}

// Tested is the flavor of every Cluster outside the feature mariadb.
var Tested, errFlavor = framework.ParseFlavor(os.Getenv("CNMSQL_FLAVOR"), os.Getenv("CNMSQL_MARIADB_VERSION"), os.Getenv("CNMSQL_MYSQL_VERSION"))

// AtOnce is how many tests with their own Clusters run at a time. They mostly wait and start servers, and two cores
// handle the default without delays.
var AtOnce, errAtOnce = strconv.Atoi(cmp.Or(os.Getenv("CNMSQL_AT_ONCE"), "3"))

// The environment variables that `make e2e` sets.
const (
	labVariable     = "CNMSQL_LAB"              // path of e2e/lab/lab
	ArchiveVariable = "CNMSQL_OPERATOR_ARCHIVE" // the operator's image; if empty, make up builds it
	binVariable     = "CNMSQL_BIN"              // folder with kubectl and the plugin
)

// Namespace holds the suite's objects. It is recreated for each run.
var Namespace = cmp.Or(os.Getenv("CNMSQL_NAMESPACE"), "e2e")

// ReadyWithin is how long a Cluster may take to become Ready.
const ReadyWithin = 6 * time.Minute

// setUp connects, installs the operator and makes the namespace, once.
var setUp = sync.OnceValues(func() (*framework.Environment, error) {
	ctx := context.Background()
	format.MaxLength = 0 // print values in full
	e, err := framework.Open(ctx, framework.Lab{Script: os.Getenv(labVariable)}, os.Getenv(binVariable))
	if err != nil {
		return nil, err
	}
	if err := installOperator(ctx, e); err != nil {
		return nil, fmt.Errorf("installing the operator: %w", err)
	}
	if err := LoadServer(e, Tested); err != nil {
		return nil, err
	}
	if err := e.FreshNamespace(ctx, Namespace, Enforced); err != nil {
		return nil, err
	}
	go func() {
		if err := e.Lab.KeepPodLogs(ctx, framework.OperatorNamespace, Namespace); err != nil {
			fmt.Fprintln(os.Stderr, "keeping the logs of Pods:", err)
		}
	}()
	return e, watchPrimaries(e)
})

func installOperator(ctx context.Context, e *framework.Environment) error {
	if archive := os.Getenv(ArchiveVariable); archive != "" {
		return e.Install(ctx, archive)
	}
	_, err := e.Make(ctx, "up", "PLUGIN_DIR="+e.Bin)
	return err
}

// used is the lab, once a test has used it.
var used atomic.Pointer[framework.Environment]

// Environment is the lab; the test is skipped when there is none.
func Environment(t *testing.T) *framework.Environment {
	t.Helper()
	if os.Getenv(labVariable) == "" {
		t.Skipf("no lab: %s is not set; make e2e sets it", labVariable)
	}
	e, err := setUp()
	if err != nil {
		t.Fatal(err)
	}
	used.Store(e)
	awaitHealthyLab(t, e)
	t.Cleanup(func() {
		for _, v := range violations() {
			t.Errorf("two primaries: %s", v)
		}
	})
	return e
}

// Must stops the test at an error.
func Must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Enforced holds the labels that enforce the restricted Pod Security Standard in a namespace.
var Enforced = map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}

// OnlyMySQL skips a test whose subject does not exist on other flavors.
func OnlyMySQL(t *testing.T, reason string) {
	t.Helper()
	if Tested.Name != api.FlavorMySQL {
		t.Skipf("not on %s: %s", Tested.Name, reason)
	}
}

// loaded has a func() error for each image.
var loaded sync.Map

// LoadServer imports a flavor's image into the lab, once.
func LoadServer(e *framework.Environment, f framework.Flavor) error {
	load, _ := loaded.LoadOrStore(f.Image, sync.OnceValue(func() error { return e.LoadServer(context.Background(), f) }))
	return load.(func() error)()
}

// BothFlavors runs a test on the newest MySQL and the newest MariaDB.
func BothFlavors(t *testing.T, test func(*testing.T, *framework.Environment, framework.Flavor)) {
	t.Helper()
	for _, f := range []framework.Flavor{framework.MySQL(), framework.MariaDB(framework.NewestMariaDB)} {
		t.Run(string(f.Name), func(t *testing.T) {
			e := Environment(t)
			Must(t, LoadServer(e, f))
			test(t, e, f)
		})
	}
}
