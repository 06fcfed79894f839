package cmd

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

const (
	sourceB = "bbbbbbbb-0000-4000-8000-000000000002"
	sourceC = "cccccccc-0000-4000-8000-000000000003"
)

// torn is a Cluster whose primary is unreachable. Its replicas lack some of its transactions, and each holds some that
// the other lacks.
func torn(t *testing.T) *live {
	t.Helper()
	l := newLive(t)
	l.silence("c1-1")
	l.holds("c1-2", sourceB, sourceA+":1-90,"+sourceB+":1")
	l.holds("c1-3", sourceC, sourceA+":1-95,"+sourceC+":1-2")
	return l
}

func (l *live) holds(name, server, executed string) {
	set, err := gtid.Parse(executed)
	if err != nil {
		l.t.Fatal(err)
	}
	l.reports[name].MySQL.ServerUUID, l.reports[name].MySQL.Executed = server, set
}

func (l *live) stored() *api.Cluster {
	c := &api.Cluster{}
	if err := l.client.Get(context.Background(), client.ObjectKeyFromObject(l.cluster), c); err != nil {
		l.t.Error(err)
	}
	return c
}

func (l *live) change(how func(*api.Cluster)) {
	c := l.stored()
	how(c)
	if err := l.client.Update(context.Background(), c); err != nil {
		l.t.Error(err)
	}
}

// accept runs the verb as a user with write access, who responds to the prompt with the result of answer.
func (l *live) accept(answer func() string, args ...string) (string, error) {
	var out bytes.Buffer
	o := l.options(&out, &bytes.Buffer{})
	if len(l.forbidden) == 0 {
		o.Connect = func() (client.WithWatch, string, error) { return l.client, "a", nil }
	}
	o.Terminal, o.In = true, reader(func(p []byte) (int, error) { return copy(p, answer()), io.EOF })
	verb := New(o)
	verb.SetArgs(append([]string{"accept-loss", "c1"}, args...))
	err := verb.ExecuteContext(context.Background())
	return out.String(), err
}

func agree() string { return "y" }

func TestTheLossThatIsShownIsTheOneThatIsAccepted(t *testing.T) {
	all := sourceA + ":91-100," + sourceC + ":1-2"
	for name, tc := range map[string]struct {
		change func(*live)
		lost   string
		says   []string
	}{
		"another holds more": {func(*live) {}, all, []string{
			"Promoting c1-2 loses 12 transactions: " + all,
			"c1-3 will be marked as diverged and keep its data, including 7 transactions: " + sourceA + ":91-95," + sourceC + ":1-2",
			"the status records: 5 transactions: " + sourceA + ":96-100",
			"The primary c1-1 is unreachable: any commits since its last recorded GTID set are also lost",
		}},
		"another is unreachable": {func(l *live) { l.silence("c1-3") }, sourceA + ":91-100", []string{"c1-3 is unreachable: it may have more"}},
		"the operator would promote later": {func(l *live) {
			l.holds("c1-2", sourceB, sourceA+":1-100")
			l.holds("c1-3", sourceC, sourceA+":1-100")
			l.change(func(c *api.Cluster) { c.Spec.FailoverDelay = 600 })
		}, "", []string{"c1-2 is not known to lack any transaction", "Without accept-loss, the operator promotes c1-2"}},
		"the status was lost": {func(l *live) {
			l.reports["c1-1"] = l.report("c1-1")
			l.reports["c1-1"].MySQL.ReadOnly, l.reports["c1-1"].MySQL.SuperReadOnly = true, true
			l.change(func(c *api.Cluster) { c.Status = api.ClusterStatus{InstanceNames: c.Status.InstanceNames} })
		}, all, []string{"c1-1 will be marked as diverged", "c1-3 will be marked as diverged", "The status names no primary"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := torn(t)
				tc.change(l)
				out, err := l.accept(agree, "2")
				if got := l.stored().Annotations[api.AnnotationAcceptLoss]; err != nil || got != "c1-2="+tc.lost {
					t.Errorf("annotation %q: %v", got, err)
				}
				for _, want := range tc.says {
					if !strings.Contains(out, want) {
						t.Errorf("%q is missing in:\n%s", want, out)
					}
				}
			})
		})
	}
}

func TestRefusedOrUnconfirmedLossIsNotAccepted(t *testing.T) {
	for says, tc := range map[string]struct {
		before, meanwhile func(*live)
		answer            string
	}{
		"not confirmed":           {answer: "n"},
		"kubectl cnmsql promote":  {before: func(l *live) { l.reports["c1-1"] = l.report("c1-1") }},
		"c1-2 is unreachable":     {before: func(l *live) { l.silence("c1-2") }},
		"no instance was queried": {before: func(l *live) { l.forbidden = []string{"Secret"} }},
		"is promoting c1-3":       {before: func(l *live) { l.holds("c1-3", sourceC, sourceA+":1-100") }},
		"c1-1 is not known to have failed": {before: func(l *live) {
			r := l.reports["c1-3"].MySQL.Replication
			r.Connected, r.HeartbeatAgeMillis = true, 100
		}},
		"changed after the loss was shown": {meanwhile: func(l *live) {
			l.change(func(c *api.Cluster) { c.Status.CurrentPrimaryGeneration++ })
		}},
		"another accept-loss request": {meanwhile: func(l *live) {
			l.change(func(c *api.Cluster) { c.Annotations = map[string]string{api.AnnotationAcceptLoss: "c1-3="} })
		}},
	} {
		t.Run(says, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := torn(t)
				if tc.before != nil {
					tc.before(l)
				}
				_, err := l.accept(func() string {
					if tc.meanwhile != nil {
						tc.meanwhile(l)
					}
					if tc.answer != "" {
						return tc.answer
					}
					return agree()
				}, "2")
				if got := l.stored().Annotations[api.AnnotationAcceptLoss]; err == nil || !strings.Contains(err.Error(), says) || strings.HasPrefix(got, "c1-2") {
					t.Errorf("annotation %q: %v", got, err)
				}
			})
		})
	}
}

func TestAcceptLossWaitReportsTheOutcome(t *testing.T) {
	promote := func(name string) func(*live) {
		return func(l *live) {
			l.change(func(c *api.Cluster) {
				c.Annotations, c.Status.PrimaryTransition = nil, &api.PrimaryTransition{To: "c1-2", Generation: 2}
			})
			time.Sleep(5 * time.Second)
			pod := &corev1.Pod{}
			l.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: name}, pod)
			pod.Labels[api.LabelRole] = api.RolePrimary
			l.client.Update(context.Background(), pod)
			l.change(func(c *api.Cluster) { c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = name, 2 })
		}
	}
	for says, tc := range map[string]struct {
		operator func(*live)
		code     int
	}{
		"c1-2 is the primary of c1 (generation 2)":         {promote("c1-2"), 0},
		"c1-2 did not become the primary: c1-3 did":        {promote("c1-3"), 1},
		"waiting for the operator to start promoting c1-2": {func(*live) {}, 2},
		"the request was refused or removed":               {func(l *live) { l.change(func(c *api.Cluster) { c.Annotations = nil }) }, 1},
		"the operator refused the request: it is more": {func(l *live) {
			l.client.Create(context.Background(), &corev1.Event{
				ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "refused"}, InvolvedObject: corev1.ObjectReference{UID: l.cluster.UID},
				Reason: api.EventAcceptLossRefused, Message: "it is more", LastTimestamp: metav1.Now(),
			})
			l.change(func(c *api.Cluster) { c.Annotations = nil })
		}, 1},
	} {
		t.Run(says, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := torn(t)
				// The Lease is watched first.
				time.AfterFunc(2*api.PrimaryLeaseTTL, func() { tc.operator(l) })
				out, err := l.accept(func() string { return "n" }, "2", "--yes", "--wait")
				if err != nil {
					out += err.Error()
				}
				if ExitCode(err) != tc.code || !strings.Contains(out, says) {
					t.Errorf("exit code %d:\n%s", ExitCode(err), out)
				}
			})
		})
	}
}
