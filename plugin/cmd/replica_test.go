package cmd

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/plugin/control"
)

func west(host string) []api.ExternalCluster {
	return []api.ExternalCluster{{
		Name: "west", Password: &api.SecretKeySelector{Name: "west", Key: "password"},
		ConnectionParameters: &api.ConnectionParameters{Host: host, User: "repl", SSLMode: api.SSLRequired},
	}}
}

func follow(c *api.Cluster) *api.Cluster {
	c.Spec.Replica, c.Spec.ExternalClusters = &api.ReplicaConfiguration{Source: "west"}, west("db.west.invalid")
	c.Status.Replica = &api.ReplicaStatus{
		State: api.ReplicaFollowing, Source: "west", SourceCheckedAt: new(metav1.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)),
		MissingTransactions: new(int64(2)), MissingGTIDSet: "0-1-9",
	}
	return c
}

func promoting(c *api.Cluster) *api.Cluster {
	c.Spec.Replica.Enabled = new(false)
	c.Status.Replica.State, c.Status.Replica.Attempt = api.ReplicaPromoting, "a1"
	return c
}

// afterEdit changes the status as the operator would, right after the plugin's first patch.
func (w *world) afterEdit(change func(*api.Cluster)) {
	done := false
	w.funcs.Patch = func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
		err := c.Patch(ctx, o, p, opts...)
		if !done {
			done = true
			w.update(o.GetName(), change)
		}
		return err
	}
}

func TestReplicaPromoteShowsWhyItWaits(t *testing.T) {
	w := newWorld(t, follow(storedCluster()))
	w.afterEdit(func(c *api.Cluster) {
		promoting(c).Status.Conditions = []metav1.Condition{{Type: api.ConditionReplicaReady, Reason: api.ReasonSourceWritable, Message: "set super_read_only"}}
	})
	w.expect("replica promote --wait --timeout 1ms", ExitTimeUp, "SourceWritable: set super_read_only")
	if c := w.get("c1"); c.Spec.WantsReplica() || len(c.Annotations) > 0 {
		t.Errorf("%+v, %v", c.Spec.Replica, c.Annotations)
	}
}

func TestReplicaPromoteChangesNothingIfItCannotComplete(t *testing.T) {
	for want, change := range map[string]func(*api.Cluster){
		"promote c1 INSTANCE": func(c *api.Cluster) { c.Spec.Replica, c.Status.Replica = nil, nil },
		"restore it":          func(c *api.Cluster) { c.Spec.Replica = nil },
		"until it is seeded":  func(c *api.Cluster) { c.Status = api.ClusterStatus{} },
		"add --force":         func(c *api.Cluster) { c.Spec.ExternalClusters[0].ConnectionParameters = nil },
	} {
		c := follow(storedCluster())
		change(c)
		w := newWorld(t, c)
		before := w.get("c1").ResourceVersion
		if w.expect("replica promote", ExitFailed, want); w.get("c1").ResourceVersion != before {
			t.Errorf("%s: the Cluster was changed", want)
		}
	}
}

func TestReplicaPromoteWaitsUntilThePrimaryIsWritableAndRouted(t *testing.T) {
	for _, tc := range []struct {
		name          string
		server        *protocol.MySQL
		ready         metav1.ConditionStatus
		routed, await string
	}{
		{"still read-only", &protocol.MySQL{ReadOnly: true}, metav1.ConditionTrue, "c1-1", "accept writes"},
		{"not routed", &protocol.MySQL{}, metav1.ConditionTrue, "c1-2", "route to c1-1"},
		{"writable, with a failed replica", &protocol.MySQL{}, metav1.ConditionFalse, "c1-1", ""},
		{"no report, and not Ready", nil, metav1.ConditionFalse, "c1-1", "accept writes"},
		{"no report, but Ready", nil, metav1.ConditionTrue, "c1-1", ""},
	} {
		c, pod := promoting(follow(storedCluster())), aPod("c1-1", "x")
		c.Status.Replica.State, c.Status.Conditions = api.ReplicaPromoted, []metav1.Condition{{Type: api.ConditionReady, Status: tc.ready}}
		pod.Labels, pod.Status.Phase = c.Selector(), corev1.PodRunning
		secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: c.ClientTLSSecretName()}}
		var out strings.Builder
		o := newWorld(t, append(aService("a", "c1-rw", tc.routed), c, pod, secret)...).options(&out)
		o.Dial = metricsDialer(t)
		o.Ask = func(context.Context, control.Dialer, pki.Identity, string, *corev1.Pod) (*protocol.Report, error) {
			if tc.server == nil {
				return nil, io.EOF
			}
			return &protocol.Report{MySQL: tc.server}, nil
		}
		err := execute(t, o, "replica promote --wait --timeout 1ms")
		if (err == nil) != (tc.await == "") || !strings.Contains(out.String(), tc.await) {
			t.Errorf("%s: %q, %v", tc.name, &out, err)
		}
	}
}

func execute(t *testing.T, o Options, line string) error {
	t.Helper()
	root := New(o)
	root.SetArgs(strings.Fields(line))
	return root.ExecuteContext(t.Context())
}

func TestAForcedPromotionShowsTheLossAndChangesNothingUntilConfirmed(t *testing.T) {
	w := newWorld(t, follow(storedCluster()))
	w.afterEdit(func(c *api.Cluster) { promoting(c) })
	out, err := w.answer("n\n", "replica", "promote", "--force")
	for _, want := range []string{"2 (0-1-9)", "2026-03-01T12:00:00Z", "two writers"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q lacks %q", out, want)
		}
	}
	if err == nil || !w.get("c1").Spec.WantsReplica() {
		t.Fatalf("it was promoted without confirmation: %v", err)
	}
	_, err = w.answer("y\n", "replica", "promote", "--force")
	if c := w.get("c1"); err != nil || c.Spec.WantsReplica() || c.Annotations[api.AnnotationForcePromotion] != "a1" {
		t.Errorf("%v: %+v, %v", err, c.Spec.Replica, c.Annotations)
	}
}

func TestOnlyThePromotionWhoseLossWasShownIsForced(t *testing.T) {
	w := newWorld(t, follow(storedCluster()))
	w.expect("replica promote --force --yes --wait --timeout 1ms", ExitFailed, "requested but not forced")

	w = newWorld(t, follow(storedCluster()))
	w.afterEdit(func(c *api.Cluster) { c.Status.Replica.State = api.ReplicaPromoted })
	w.expect("replica promote --force --yes", 0, "completed before it was forced")

	w = newWorld(t, promoting(follow(storedCluster())))
	w.terminal, w.in = true, reader(func(p []byte) (int, error) {
		w.update("c1", func(c *api.Cluster) { c.Status.Replica.Attempt = "a2" })
		return copy(p, "y\n"), nil
	})
	if w.expect("replica promote --force", ExitFailed, "nothing was forced"); len(w.get("c1").Annotations) > 0 {
		t.Error("another attempt was forced")
	}
}

func TestReplicaDemoteNeedsASourceAndConfirmation(t *testing.T) {
	c := storedCluster()
	newWorld(t, c.DeepCopy()).expect("replica demote --yes", ExitFailed, "add an entry")
	c.Spec.ExternalClusters = append(west("db.west.invalid"), api.ExternalCluster{Name: "north"})
	w := newWorld(t, c)
	w.expect("replica demote --yes", ExitFailed, "has: west, north")
	w.expect("replica demote --source east --yes", ExitFailed, "has: west, north")
	if w.expect("replica demote --source west", ExitFailed, "add --yes"); w.get("c1").Spec.Replica != nil {
		t.Fatal("it was demoted without confirmation")
	}
	w.afterEdit(func(c *api.Cluster) { c.Status.Replica = &api.ReplicaStatus{State: api.ReplicaDemoting} })
	w.expect("replica demote --source west --yes --wait --timeout 1ms", ExitTimeUp, "demotion of c1 requested")
	w.update("c1", func(c *api.Cluster) {
		c.Status.Replica = &api.ReplicaStatus{State: api.ReplicaFollowing, FinalGTIDSet: "0-1-9"}
	})
	w.expect("replica demote --wait", 0, "final GTID set is 0-1-9")
	w.expect("replica demote --source north --yes", ExitFailed, "edit spec.replica.source")
}

func TestOtherCommandsPromiseNoWritesInAReplicaCluster(t *testing.T) {
	c := follow(storedCluster())
	w := newWorld(t, append(withAccounts(c), c)...)
	w.expect("promote 2", 0, "stays read-only")
	w.expect("restart c1 --yes", 0, "pauses updates from the source")
	w.expect("fence on 1 --yes", 0, "updates from the source stop")
	for _, line := range []string{"database create shop", "databaseuser create ann", "user create report"} {
		w.expect(line, 0, "only after its promotion")
	}
	for _, line := range []string{"database drop scratch", "databaseuser drop bob", "user drop legacy"} {
		w.expect(line+" --yes", ExitFailed, "drop it on the source")
	}
}

func TestARecoveredCopyOfAReplicaClusterFollowsNothing(t *testing.T) {
	standby := follow(storedCluster())
	standby.Spec.Replication.ServerIDBase, standby.Spec.FailoverPolicy = 20000, &api.FailoverPolicy{NeverPromote: []string{"c1-3"}}
	c, _, err := recoveredCluster(standby, "c2", api.RecoveryConfiguration{})
	if err != nil {
		t.Fatal(err)
	}
	if s := c.Spec; s.Replica != nil || s.Replication.ServerIDBase != 0 || s.FailoverPolicy.NeverPromote != nil || len(s.ExternalClusters) != 1 {
		t.Errorf("%+v", s)
	}
}
