package suite

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// replicaPages has one run of each page about replica clusters. All runs of a page have the same steps.
func replicaPages() []manualPage {
	return []manualPage{(&migration{}).page(""), (&regions{}).page("")}
}

// smallSubstitutions turn a page's Clusters into two small instances of the flavor that useFlavor names.
var smallSubstitutions = []pageSubstitution{
	{`imageName: docker\.io/library/mysql:9\.7.*`, "imageName: <image>\n  flavor: <flavor>"},
	{`(?m)^  mysql:$`, "  mysql:\n    parameters: <parameters>"},
	{`instances: 3`, "instances: 2"},
	{`size: 10Gi`, "size: 1Gi"},
}

func (r *pageRun) useFlavor(t *testing.T, f framework.Flavor) {
	t.Helper()
	parameters, err := json.Marshal(f.SmallCluster(client.ObjectKey{}, 1).Spec.MySQL.Parameters)
	must(t, err)
	r.values["image"], r.values["flavor"], r.values["parameters"] = f.Image, string(f.Name), string(parameters)
}

// setReplica sets spec.replica.enabled.
func setReplica(t *testing.T, e *framework.Environment, key client.ObjectKey, enabled bool) {
	t.Helper()
	patch(fmt.Sprintf(`{"spec":{"replica":{"enabled":%t}}}`, enabled))(t, e, key)
}

// application writes to every host of a list, so it uses whichever is writable.
type application struct {
	*framework.Writer
	db *framework.Database
}

// startApplication logs in as app. The first host must be writable.
func startApplication(t *testing.T, e *framework.Environment, namespace, password string, hosts ...string) *application {
	t.Helper()
	db, w := startWriterOn(t, e, namespace, password, hosts...)
	return &application{w, db}
}

// startApplicationOf uses the password of a Cluster's application account.
func startApplicationOf(t *testing.T, e *framework.Environment, key client.ObjectKey, hosts ...string) *application {
	t.Helper()
	return startApplication(t, e, key.Namespace, appPassword(t, e, key), hosts...)
}

// expectTurns waits until the last of the hosts takes writes, and requires that only one was writable at a time.
func (a *application) expectTurns(t *testing.T, hosts ...string) {
	t.Helper()
	expectTurns(t, a.Writer, hosts...)
}

// expectReplicated waits until a host has every write that has been acknowledged by now.
func (a *application) expectReplicated(t *testing.T, host string) {
	t.Helper()
	db, err := a.db.Open(host)
	must(t, err)
	defer db.Close()
	now := time.Now()
	must(t, framework.Await(t.Context(), "the acknowledged writes on "+host, replicaWithin, func(ctx context.Context) (bool, string, error) {
		keys, err := a.Keys(ctx, db)
		missing := len(a.Ledger.MissingBefore(keys, now))
		return missing == 0, fmt.Sprintf("%d are missing", missing), err
	}))
}

// expectNothingLost stops the application, and requires its acknowledged writes and equal checksums on all hosts.
func (a *application) expectNothingLost(t *testing.T, hosts ...string) {
	t.Helper()
	expectNothingLost(t, a.db, a.Writer, hosts...)
}

// expectEqual waits until some columns of a table have the same checksum on all hosts.
func (a *application) expectEqual(t *testing.T, table, columns string, hosts ...string) {
	t.Helper()
	expectEqual(t, a.db, table, columns, hosts...)
}

func (a *application) queryRow(ctx context.Context, host, query string, into *string) error {
	return queryRow(ctx, a.db, host, query, into)
}

// crashPrimary fails a Cluster over, and waits until all of its instances serve again without a re-clone. It kills the
// server between two writes, because a commit in flight may rightly leave the former primary or a follower diverged.
func (a *application) crashPrimary(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	ctx, begun, old := t.Context(), time.Now(), status(t, e, key).Status.CurrentPrimary
	for attempt := 1; ; attempt++ {
		a.BetweenWrites(func() { must(t, e.KillServer(ctx, named(key, old))) })
		// A server that restarts before the election has finished stays the primary.
		_, err := e.AwaitPrimary(ctx, key, old, 30*time.Second)
		if err == nil {
			break
		}
		if attempt == 3 {
			t.Fatal(err)
		}
	}
	must(t, e.AwaitUnharmed(ctx, key, replicaWithin, nil))
	writeMore(t, a.Writer)
	t.Logf("%s failed over from %s and was Ready after %.1f s", key.Name, old, time.Since(begun).Seconds())
}

// volumesOf returns the UIDs of the instances' volume claims, which a re-clone changes.
func volumesOf(t *testing.T, e *framework.Environment, keys ...client.ObjectKey) map[string]types.UID {
	t.Helper()
	uids := map[string]types.UID{}
	for _, key := range keys {
		for _, name := range status(t, e, key).Status.InstanceNames {
			uids[name] = claimUID(t, e, key, name)
		}
	}
	return uids
}

// rotateInternalPasswords changes the passwords of root and of the operator's own accounts.
func rotateInternalPasswords(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	for _, account := range []string{api.BuiltinRoot, api.BuiltinControl, api.BuiltinReplication} {
		plugin(t, e, key, "password", "rotate", key.Name, account, "--wait", "--yes", "--timeout", replicaWithin.String())
	}
}
