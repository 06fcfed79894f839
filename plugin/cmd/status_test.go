package cmd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/plugin/control"
	"cnmsql.co/operator/plugin/view"
)

// liveStatus runs status on three running instances, whose SQL clients never answer.
func liveStatus(ctx context.Context, t *testing.T, out io.Writer, flag string, ask func(context.Context, string) (*protocol.Report, error)) {
	statusWith(ctx, t, out, flag, ask, func(ctx context.Context, _ io.Reader, _ io.Writer, _ ...string) error { <-ctx.Done(); return nil })
}

func statusWith(ctx context.Context, t *testing.T, out io.Writer, flag string, ask func(context.Context, string) (*protocol.Report, error), sql streamFunc) {
	c := cluster("a", "c1")
	all := []client.Object{c, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: c.ClientTLSSecretName()}}}
	for _, name := range c.Status.InstanceNames {
		pod := aPod(name, name)
		pod.Labels[api.LabelInstance], pod.Status.PodIP, pod.Status.Phase = name, "127.0.0.1", corev1.PodRunning
		all = append(all, pod)
	}
	o := newWorld(t, all...).options(out)
	o.Dial = func() (control.Dialer, error) { return nil, nil }
	o.Ask = func(ctx context.Context, _ control.Dialer, _ pki.Identity, _ string, pod *corev1.Pod) (*protocol.Report, error) {
		return ask(ctx, pod.Name)
	}
	o.stream = sql
	root := New(o)
	root.SetArgs([]string{"status", flag})
	if err := root.ExecuteContext(ctx); err != nil {
		t.Error(err)
	}
}

// hungInstances has a hung server, a lagging replica and a manager that never answers.
func hungInstances(ctx context.Context, name string) (*protocol.Report, error) {
	switch name {
	case "c1-1":
		return &protocol.Report{Server: protocol.Server{Hang: protocol.HangStopped}}, nil
	case "c1-2":
		return &protocol.Report{MySQL: &protocol.MySQL{}, Heartbeat: &protocol.Heartbeat{LagMillis: new(int64(45000))}}, nil
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestStatusDoesNotWaitForHungInstances(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, began, out, s := gomega.NewWithT(t), time.Now(), &bytes.Buffer{}, view.Status{}
		liveStatus(t.Context(), t, out, "-ojson", hungInstances)
		g.Expect(time.Since(began)).To(gomega.Equal(reportsTimeout + sessionsTimeout))
		g.Expect(json.Unmarshal(out.Bytes(), &s)).To(gomega.Succeed())
		g.Expect(s.Instances).To(gomega.HaveExactElements(
			gomega.HaveField("Live.Hang", protocol.HangStopped), gomega.HaveField("Lag.Cause", view.Unknown), gomega.HaveField("Live", gomega.BeNil())))
		g.Expect(s.Notes).To(gomega.HaveLen(2))
	})
}

func TestAWatchedStatusIsDrawnBeforeTheInstancesAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &syncWriter{}
		ctx, stop := context.WithTimeout(t.Context(), reportsTimeout+sessionsTimeout+time.Second)
		defer stop()
		go liveStatus(ctx, t, out, "--watch", hungInstances)
		synctest.Wait()
		wantAll(t, out.String(), nil, "a/c1")
		<-ctx.Done()
		wantAll(t, out.String(), nil, protocol.HangStopped.Describe())
	})
}

// keylessServer is a SQL client whose search for tables without a key prints a line.
func keylessServer(line string, searches *atomic.Int32) streamFunc {
	return func(_ context.Context, in io.Reader, out io.Writer, _ ...string) error {
		pending := ""
		for lines := bufio.NewScanner(in); lines.Scan(); {
			switch query := lines.Text(); {
			case strings.Contains(query, "SELECT 'server'"):
				pending += "server\t0\t100\t\t0\nThreads_connected\t1\n"
			case strings.Contains(query, "SELECT 'candidate'"):
				searches.Add(1)
				pending += line + "\n"
			case strings.Contains(query, "SELECT 'column0'"):
				pending += "column0\tint\t0\t1\t0\tid\n"
			case strings.HasPrefix(query, "SELECT 'end'"):
				io.WriteString(out, pending+"end\n")
				pending = ""
			}
		}
		return nil
	}
}

func idleInstances(context.Context, string) (*protocol.Report, error) {
	return &protocol.Report{MySQL: &protocol.MySQL{}}, nil
}

func TestStatusNamesTablesWithoutAKeyOrWhyItCannot(t *testing.T) {
	for line, want := range map[string]string{
		"candidate\tshop\tlog\t50000\t0":          "shop.log, about 50000 rows\n    ALTER TABLE `shop`.`log` ADD PRIMARY KEY (`id`);\n",
		"ERROR 3024 (HY000) at line 1: timed out": "tables were not checked for a primary key: error 3024",
	} {
		var out bytes.Buffer
		statusWith(t.Context(), t, &out, "c1", idleInstances, keylessServer(line, &atomic.Int32{}))
		wantAll(t, out.String(), nil, want)
	}
}

func TestAWatchedStatusRarelySearchesTheTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out, searches := &syncWriter{}, &atomic.Int32{}
		ctx, stop := context.WithTimeout(t.Context(), keysEvery+time.Minute)
		defer stop()
		statusWith(ctx, t, out, "--watch", idleInstances, keylessServer("candidate\tshop\tlog\t50000\t0", searches))
		gomega.NewWithT(t).Expect(searches.Load()).To(gomega.BeEquivalentTo(2))
		wantAll(t, out.String(), nil, "shop.log")
	})
}

func TestStatusNamesAMissingPermission(t *testing.T) {
	var out bytes.Buffer
	liveStatus(t.Context(), t, &out, "c1", func(_ context.Context, name string) (*protocol.Report, error) {
		return nil, apierrors.NewForbidden(corev1.Resource("pods"), name, io.EOF)
	})
	wantAll(t, out.String(), nil, "c1-3", "pods/portforward")
}

func TestAllClustersAreListedInOneRequestTheUnhealthyFirst(t *testing.T) {
	asleep, lags, noBackup, blocked := cluster("a", "asleep"), cluster("b", "lags"), cluster("c", "no-backup"), cluster("d", "blocked")
	asleep.Status.Phase, blocked.Status.Phase = api.PhaseHibernated, api.PhaseBlocked
	lags.Status.ReplicationLagByInstance = map[string]int64{"lags-2": 45000, "lags-3": 0}
	noBackup.Status.Conditions = []metav1.Condition{{Type: api.ConditionContinuousArchiving, Status: metav1.ConditionFalse, Reason: "Why"}}
	g, w, lists := gomega.NewWithT(t), newWorld(t, asleep, cluster("a", "fine"), lags, noBackup, blocked), 0
	w.funcs.List = func(ctx context.Context, c client.WithWatch, l client.ObjectList, opts ...client.ListOption) error {
		lists++
		return c.List(ctx, l, opts...)
	}
	g.Expect(w.call("status", "-A")).To(gomega.MatchRegexp(`blocked .*\n.*no-backup .*Why\n.*lags .*45s.*\n.*fine .*\n.*asleep`))
	g.Expect(lists).To(gomega.Equal(1))
	_, err := w.call("status", "-A", "fine")
	wantError(t, err, "omit CLUSTER")
}

func TestPasswordsOfAProvisioningClusterNeedNoAttention(t *testing.T) {
	created, running := cluster("a", "created"), cluster("a", "running")
	waiting := []metav1.Condition{{Type: api.ConditionPasswordsApplied, Status: metav1.ConditionFalse, Reason: api.ReasonPasswordChanging}}
	created.Status.Phase, created.Status.Conditions, running.Status.Conditions = api.PhaseProvisioning, waiting, waiting
	gomega.NewWithT(t).Expect(newWorld(t, created, running).call("status", "-A")).
		To(gomega.MatchRegexp(`running .*` + api.ReasonPasswordChanging + `\n.*created .* -\n`))
}

func TestTheRequestTimeoutLimitsTheReadingOfSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, out := time.Now(), &bytes.Buffer{}
		liveStatus(t.Context(), t, out, "--request-timeout=25s", hungInstances)
		gomega.NewWithT(t).Expect(time.Since(began)).To(gomega.Equal(reportsTimeout + 25*time.Second))
		wantAll(t, out.String(), nil, "--request-timeout=50s")
	})
}
