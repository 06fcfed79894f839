package cmd

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// A usage error quotes the input and shows the correct form. Nothing is changed.
func TestUsageErrorsShowTheCorrectForm(t *testing.T) {
	for line, want := range map[string]string{
		"promote":                           "missing argument; usage: kubectl cnmsql promote [CLUSTER] INSTANCE",
		"promote c1":                        "specify an instance; the Cluster c1 has: c1-1 (primary), c1-2, c1-3 (not replicating)",
		"reinit c1":                         "specify an instance; the Cluster c1 has",
		"fence on c1":                       "specify an instance; the Cluster c1 has",
		"promote c1 2 3":                    `unexpected argument "3"; usage: kubectl cnmsql promote [CLUSTER] INSTANCE`,
		"status a/c1":                       "use c1 alone",
		"fence c1 2":                        `unknown subcommand "c1" for kubectl cnmsql fence; usage: kubectl cnmsql fence on [CLUSTER] INSTANCE, or`,
		"fence":                             "missing subcommand; usage: kubectl cnmsql fence on",
		"group":                             "missing subcommand; usage: kubectl cnmsql group status [CLUSTER], or kubectl cnmsql group recover [CLUSTER]",
		"group status c1":                   "c1 does not use Group Replication",
		"group status -w":                   "c1 does not use Group Replication",
		"group recover --yes":               "c1 does not use Group Replication",
		"group recover c1 2":                `unexpected argument "2"`,
		"group recover --timeout 0s":        "--timeout 0s: must be positive",
		"debug":                             "kubectl cnmsql debug snapshot [CLUSTER]",
		"cluster":                           "kubectl cnmsql cluster create NAME",
		"cluster create":                    "missing argument; usage: kubectl cnmsql cluster create NAME",
		"promote c1 2 --wait --timeout 5":   "--timeout 5: expected a duration with a unit, such as 90s",
		"promote c1 2 --wait --timeout 0s":  "--timeout 0s: must be positive",
		"promote c1 2 --wait --timeout -1s": "--timeout -1s: must be positive",
		"promote c1 2 --timeout 1m":         "requires --wait",
		"fence on c1 2 --timeout 1m":        "requires --wait",
		"restart c1 --yes --timeout 1m":     "requires --wait",
		"reinit c1 2 --yes --timeout 1m":    "requires --wait",
		"logs c1 --follow --previous":       "not both",
		"logs c1 --tail many":               "--tail many: expected an integer",
		"logs c1 --since -1m":               "such as 10m",
		"cluster create shop --instances x": "--instances x: expected an integer",
		"status --wide":                     "see kubectl cnmsql status --help",
	} {
		c := cluster("a", "c1")
		c.Status.ReplicationBrokenInstances = []string{"c1-3"}
		w := newWorld(t, c)
		before := w.get("c1").ResourceVersion
		if out, err := w.call(strings.Fields(line)...); err == nil || !strings.Contains(err.Error(), want) || out != "" {
			t.Errorf("%s: %q, %v, want %q", line, out, err, want)
		}
		if w.get("c1").ResourceVersion != before {
			t.Errorf("%s: something was written", line)
		}
	}
	if _, err := newWorld(t, cluster("a", "c1")).call("status", ""); err == nil || !strings.Contains(err.Error(), "empty") {
		t.Errorf("an empty name: %v", err)
	}
	if _, err := newWorld(t).call("status"); err == nil || !strings.Contains(err.Error(), "--all-namespaces") {
		t.Errorf("another namespace: %v", err)
	}
	if _, err := newWorld(t).call("status", "c1"); err == nil || !strings.Contains(err.Error(), "--all-namespaces") {
		t.Errorf("another namespace: %v", err)
	}
}

func TestInstancesOfTheOnlyClusterNeedNoName(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	if out, err := w.call("restart", "2", "--yes"); err != nil || out != "restart requested for c1-2\n" {
		t.Errorf("%q, %v", out, err)
	}
	if out, err := w.call("reinit", "2", "c1-3", "--yes"); err != nil || w.ordered("c1") != "c1-2,c1-3" {
		t.Errorf("%q, %v", out, err)
	}
	if out, err := w.call("restart", "nope", "--yes"); err == nil || !strings.Contains(err.Error(), `no Cluster "nope"`) {
		t.Errorf("%q, %v", out, err)
	}
}

func TestPromoteRefusesAnIneligibleInstanceAtOnce(t *testing.T) {
	for want, spoil := range map[string]func(*api.ClusterStatus){
		"it is fenced; unfence it with kubectl cnmsql fence off c1 c1-2": func(st *api.ClusterStatus) { st.FencedInstances = []string{"c1-2"} },
		"re-clone it with kubectl cnmsql reinit c1 c1-2":                 func(st *api.ClusterStatus) { st.DivergedInstances = []string{"c1-2"} },
		"it is being re-cloned":                                          func(st *api.ClusterStatus) { st.Reinit = []api.ReinitStatus{{Instance: "c1-2"}} },
		"it is still being provisioned":                                  func(st *api.ClusterStatus) { st.Provisioning = []api.InstanceProvisioning{{Instance: "c1-2"}} },
		"its replication is broken":                                      func(st *api.ClusterStatus) { st.ReplicationBrokenInstances = []string{"c1-2"} },
	} {
		// This also holds if it was requested while it was eligible, and the operator has not started.
		for _, target := range []string{"c1-1", "c1-2"} {
			c := cluster("a", "c1")
			c.Status.TargetPrimary = target
			spoil(&c.Status)
			w := newWorld(t, c)
			if out, err := w.call("promote", "c1", "2"); err == nil || !strings.Contains(err.Error(), want) || out != "" || w.get("c1").Status.TargetPrimary != target {
				t.Errorf("%s: %q, %v, target %s, before %s", want, out, err, w.get("c1").Status.TargetPrimary, target)
			}
		}
	}
}

// A user who may not read gets an error about reading, not about writing.
func TestErrorNamesTheMissingPermission(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	w.funcs.Get = func(_ context.Context, _ client.WithWatch, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
		return apierrors.NewForbidden(schema.GroupResource{Resource: "clusters"}, o.GetName(), errors.New("no"))
	}
	for _, line := range []string{"promote c1 2", "fence on c1 2", "restart c1 --yes", "reinit c1 2 --yes", "status c1"} {
		if _, err := w.call(strings.Fields(line)...); err == nil || !strings.HasPrefix(err.Error(), `you are not allowed to read Clusters in namespace "a"`) {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestUnreachableAPIServerIsNotAMissingCluster(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	gone := &url.Error{Op: "Get", URL: "https://api", Err: errors.New("connection refused")}
	w.funcs.Get = func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
		return gone
	}
	w.funcs.List = func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { return gone }
	for _, line := range []string{"status", "status c1", "promote c1 2", "logs c1"} {
		if _, err := w.call(strings.Fields(line)...); err == nil || !strings.HasPrefix(err.Error(), "the API server is unreachable (check --context") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// After an interrupt, the message says that the operation continues, and how to cancel it.
func TestInterruptEndsOnlyTheWait(t *testing.T) {
	ready := func(name string) *corev1.Pod {
		pod := aPod(name, "x")
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		return pod
	}
	for line, tc := range map[string]struct{ how, undo string }{
		"promote c1 2":        {"waiting for the switchover to start", "kubectl cnmsql promote c1 c1-1"},
		"fence on c1 2":       {"waiting for the operator to fence c1-2", "kubectl cnmsql fence off c1 c1-2"},
		"restart c1 --yes":    {"0 of 3 restarted", "kubectl annotate mysql c1 mysql.cnmsql.co/restart-"},
		"reinit c1 2 --yes":   {"waiting for the operator to start re-cloning", "kubectl annotate mysql c1 mysql.cnmsql.co/reinit-"},
		"reinit 2 c1-3 -y":    {"waiting for the operator to start re-cloning", "kubectl annotate mysql c1 mysql.cnmsql.co/reinit-"},
		"restart c1 1 2 3 -y": {"0 of 3 restarted", "kubectl annotate mysql c1 mysql.cnmsql.co/restart-"},
	} {
		w := newWorld(t, cluster("a", "c1"), ready("c1-1"), ready("c1-2"), ready("c1-3"))
		ctx, interrupt := context.WithCancel(t.Context())
		var out syncWriter
		ended := make(chan error)
		go func() { ended <- w.run(ctx, &out, append(strings.Fields(line), "--wait")...) }()
		out.until(t, tc.how)
		interrupt()
		if err := <-ended; ExitCode(err) != ExitInterrupted || !strings.Contains(err.Error(), "continues") || !strings.Contains(err.Error(), tc.undo) {
			t.Errorf("%s: %d, %v", line, ExitCode(err), err)
		}
	}
}

// The client's rate limiter reports that it would exceed the deadline, with an untyped error.
func TestReadPastTheDeadlineIsATimeout(t *testing.T) {
	for _, line := range []string{"promote c1 2", "fence on c1 2", "restart c1 --yes", "reinit c1 2 --yes"} {
		w := newWorld(t, cluster("a", "c1"), aPod("c1-1", "x"), aPod("c1-2", "x"), aPod("c1-3", "x"))
		w.funcs.Get = func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if until, bounded := ctx.Deadline(); bounded && time.Until(until) < grace/2 {
				return errors.New("client rate limiter Wait returned an error: rate: Wait(n=1) would exceed context deadline")
			}
			return c.Get(ctx, key, o, opts...)
		}
		if _, err := w.call(append(strings.Fields(line), "--wait", "--timeout", "20ms")...); ExitCode(err) != ExitTimeUp {
			t.Errorf("%s: %d, %v", line, ExitCode(err), err)
		}
	}
}

// Completion offers the names that a verb takes, and never file names: after the verb, after a Cluster, and after an
// instance.
func TestCompletionOffersTheNamesThatAVerbTakes(t *testing.T) {
	const all = "c1-1 c1-2 c1-3"
	want := map[string][3]string{
		"status": {"c1"}, "certificates": {"c1"}, "debug snapshot": {"c1"}, "explain": {"failover c1"}, "explain failover": {"c1"},
		"logs": {"c1", all, all}, "restart": {"c1", all, all}, "reinit": {"c1", all, all},
		"mysql":   {"c1", all, all}, // completion does not get the position of --
		"promote": {"c1", all}, "accept-loss": {"c1", all}, "fence on": {"c1", all}, "fence off": {"c1", all}, "destroy": {"c1", "c1-4"},
		"backup": {"download find list verify c1"}, "backup find": {"c1"}, "backup list": {"c1"}, "backup verify": {"c1"}, "recover": {"c1"},
		"restore": {"c1"}, "cluster expand": {"c1"},
		"cluster": {"create expand"}, "debug": {"snapshot"}, "fence": {"off on"}, "cluster create": {}, "backup download": {}, "version": {},
		"metrics": {"c1", all}, "verify": {"c1"}, "reload": {"c1"}, "upgrade": {"c1"}, "resize": {"c1"},
		"rollout": {"now retry status"}, "rollout now": {"c1"}, "rollout retry": {"c1"}, "rollout status": {"c1"},
		"maintenance": {"set unset"}, "maintenance set": {"c1"}, "maintenance unset": {"c1"},
		"group": {"recover status"}, "group recover": {"c1"}, "group status": {"c1"},
		"password": {"rotate"}, "password rotate": {"c1"},
		"replica": {"check demote promote verify"}, "replica verify": {"c1"}, "replica check": {"c1"}, "replica demote": {"c1"}, "replica promote": {"c1"},
		"database": {"create drop list"}, "database create": {"c1"}, "database drop": {"c1"}, "database list": {"c1"},
		"databaseuser": {"create drop list"}, "databaseuser create": {"c1"}, "databaseuser drop": {"c1"}, "databaseuser list": {"c1"},
		"errant": {"c1", all}, "hibernate": {"off on"}, "hibernate on": {"c1"}, "hibernate off": {"c1"},
		"undo": {"c1"}, "top": {"c1", all}, "proxy": {"patch"}, "proxy patch": {"c1"},
		"user": {"create drop list"}, "user create": {"c1"}, "user drop": {"c1"}, "user list": {"c1"},
	}
	c := cluster("a", "c1")
	c.Status.LatestGeneratedNode = 4
	w := newWorld(t, c, aClaim(c, "c1-3", "c1-3"), aClaim(c, "c1-4", "c1-4"))
	each(New(Options{}), func(verb *cobra.Command) {
		name := strings.TrimPrefix(verb.CommandPath(), "kubectl cnmsql ")
		offered, known := want[name]
		if !known {
			t.Errorf("nothing is known of what %s takes", name)
		}
		for n := range offered {
			line := append(strings.Fields("__complete "+name), []string{"c1", "c1-2"}[:n]...)
			out, err := w.call(append(line, "")...)
			names, directive, _ := strings.Cut(out, ":")
			var got []string
			for offer := range strings.Lines(names) {
				got = append(got, strings.Fields(offer)[0])
			}
			if err != nil || strings.Join(got, " ") != offered[n] || !strings.HasPrefix(directive, "4\n") {
				t.Errorf("%v: %q, %v; want %q", line, out, err, offered[n])
			}
		}
	})
}
