package doccheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/cmd"
)

// demoSnapshot is a snapshot of the quick start's Cluster. It passes through the rules once, so that its conditions have
// today's messages and explain reports no change to them.
func demoSnapshot(t *testing.T) snapshot.Snapshot {
	t.Helper()
	raw, err := yaml.YAMLToJSON([]byte(read(t, "../controllers/topology/decide/testdata/snapshots/healthy-with-semi-sync.yaml")))
	must(t, err)
	s, err := snapshot.Parse(raw)
	must(t, err)
	s.Cluster.Status = decide.Run(s).Status
	return s
}

// demoOptions connect the plugin to a fake API server that has the snapshot's Cluster and its Pods.
func demoOptions(t *testing.T, s snapshot.Snapshot) cmd.Options {
	t.Helper()
	scheme := runtime.NewScheme()
	must(t, errors.Join(api.AddToScheme(scheme), corev1.AddToScheme(scheme)))
	c := s.Cluster
	server := fake.NewClientBuilder().WithScheme(scheme).WithObjects(c)
	for n, instance := range s.Instances {
		name := instance.Name
		labels := objects.Labels(c, name)
		labels[api.LabelRole], labels[api.LabelRoutable] = api.RoleReplica, "true"
		if name == c.Status.CurrentPrimary {
			labels[api.LabelRole] = api.RolePrimary
		}
		server.WithObjects(&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: c.Namespace, Name: name, UID: types.UID(instance.Pod.UID), Labels: labels, CreationTimestamp: c.CreationTimestamp,
				OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(c, api.GroupVersion.WithKind("Cluster"))},
			},
			Spec: corev1.PodSpec{NodeName: fmt.Sprintf("node-%d", n+1)},
			Status: corev1.PodStatus{
				Phase:      corev1.PodRunning,
				Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
				ContainerStatuses: []corev1.ContainerStatus{
					{Name: podlayout.ContainerMySQL, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
				},
			},
		})
	}
	return cmd.Options{
		Now:     func() time.Time { return s.Now },
		Connect: func() (client.WithWatch, string, error) { return server.Build(), c.Namespace, nil },
	}
}

// pluginOutput runs the plugin on a terminal as wide as the manual.
func pluginOutput(t *testing.T, o cmd.Options, args ...string) string {
	t.Helper()
	var out strings.Builder
	o.Out, o.Err, o.Size = &out, &out, func() (int, int) { return 120, 50 }
	root := cmd.New(o)
	root.SetArgs(args)
	must(t, root.ExecuteContext(t.Context()))
	return out.String()
}

func console(arguments, output string) string {
	return "```console\n$ " + program + arguments + "\n" + output + "```\n"
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestStatusExamplesAreCurrent(t *testing.T) {
	generated(t, "reference/plugin.md", "status", console("status demo", pluginOutput(t, demoOptions(t, demoSnapshot(t)), "status", "demo")))
	generated(t, "troubleshooting.md", "lagging status", console("status c1", read(t, "../plugin/view/testdata/lagging-80.txt")))
	generated(t, "reference/plugin.md", "blocked status", console("status c1", read(t, "../plugin/view/testdata/blocked-80.txt")))
}

// The examples show a live Cluster. --file prints the same without instances to query.
func TestExplainExamplesAreCurrent(t *testing.T) {
	s := demoSnapshot(t)
	dump, err := s.Dump()
	must(t, err)
	explain := func(args ...string) string {
		o := cmd.Options{In: strings.NewReader(string(dump)), Now: func() time.Time { return s.Now }}
		return pluginOutput(t, o, append(args, "--file", "-")...)
	}
	generated(t, "internals/rules.md", "explain", console("explain demo", explain("explain")))
	generated(t, "topics/failover.md", "explain failover", console("explain failover demo", explain("explain", "failover")))
}

func TestBackupFindExampleIsCurrent(t *testing.T) {
	s := demoSnapshot(t)
	// A snapshot omits both fields.
	s.Cluster.Spec.Storage.Size = resource.MustParse("1Gi")
	s.Cluster.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups"}}}
	dropped, err := gtid.Parse(s.Cluster.Status.CurrentPrimaryServerUUID + ":1042")
	must(t, err)
	o := demoOptions(t, s)
	o.Exec = func(context.Context, io.Reader, ...string) ([]byte, error) {
		return json.Marshal(protocol.Answer{Find: &protocol.FindAnswer{Matches: []protocol.Match{{
			GTID: dropped, Commit: s.Now.Truncate(time.Microsecond), Tables: []string{"app.orders"}, Session: 418,
			Statement: "DROP TABLE `orders` /* generated by server */",
		}}}})
	}
	const manifestStart = "kind: Cluster\n"
	head, _, found := strings.Cut(pluginOutput(t, o, "backup", "find", "demo", "--since", "2h", "--match", "drop table"), manifestStart)
	if !found {
		t.Fatalf("the output has no manifest:\n%s", head)
	}
	generated(t, "topics/backup.md", "backup find", console("backup find demo --since 2h --match 'drop table'", head+manifestStart+"…\n"))
}
