package labtest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	"github.com/onsi/gomega/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/plugin/view"
)

// Plugin runs kubectl cnmsql.
func Plugin(t *testing.T, e *framework.Environment, key client.ObjectKey, args ...string) string {
	t.Helper()
	out, err := e.Plugin(t.Context(), key.Namespace, args...)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// PluginJSON runs the plugin with -o json, and returns what it prints.
func PluginJSON[T any](t *testing.T, e *framework.Environment, key client.ObjectKey, args ...string) (out T) {
	t.Helper()
	Must(t, json.Unmarshal([]byte(Plugin(t, e, key, append(args, "-o", "json")...)), &out))
	return out
}

// StatusShows waits until an instance in the plugin's status matches.
func StatusShows(t *testing.T, e *framework.Environment, key client.ObjectKey, name string, want ...types.GomegaMatcher) {
	t.Helper()
	gomega.NewWithT(t).Eventually(func() view.Instance {
		all := PluginJSON[view.Status](t, e, key, "status", key.Name).Instances
		return all[slices.IndexFunc(all, func(i view.Instance) bool { return i.Name == name })]
	}, "60s", "1s").Should(gomega.And(want...))
	t.Log(Plugin(t, e, key, "status", key.Name))
}

// Contain returns a matcher for each word.
func Contain(words []string) (list []types.GomegaMatcher) {
	for _, w := range words {
		list = append(list, gomega.ContainSubstring(w))
	}
	return list
}

// LogStatus logs a Cluster's status as the user would see it.
func LogStatus(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	if out, err := e.Plugin(context.Background(), key.Namespace, "status", key.Name); err == nil {
		t.Log(out)
	}
}

// ExplainFailure logs the state of a Cluster and of its Backups if the test fails.
func ExplainFailure(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		LogStatus(t, e, key)
		for _, args := range [][]string{
			{"get", "mybackup,jobs,pods", "-o", "wide"},
			{"get", "events", "--field-selector", "type=Warning"},
			{"logs", "-l", fmt.Sprintf("%s=%s", api.LabelBackupCluster, key.Name), "--tail=20"},
		} {
			out, err := e.Kubectl(context.Background(), append(args, "-n", key.Namespace)...)
			t.Log(out, err)
		}
	})
}

// ExplainReplica logs a Cluster's conditions and its instances' last log lines if the test fails.
func ExplainReplica(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	t.Cleanup(func() {
		ctx := context.Background()
		c, err := e.Cluster(ctx, key)
		if !t.Failed() || err != nil {
			return
		}
		LogStatus(t, e, key)
		state, _ := json.Marshal(c.Status.Replica)
		t.Logf("status.replica of %s: %s\n%s", key.Name, state, ConditionMessage(c, api.ConditionReplicaReady))
		logs, err := e.Plugin(ctx, key.Namespace, "logs", key.Name, "--tail", "200")
		notes := func(line string) bool { return strings.Contains(line, `"level":"Note"`) }
		t.Log(strings.Join(slices.DeleteFunc(strings.Split(logs, "\n"), notes), "\n"), err)
	})
}
