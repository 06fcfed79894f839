package monitoring

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func queryText(name string) string {
	return name + ": {query: SELECT 1 AS v, metrics: [{v: {usage: GAUGE}}]}\n"
}

func TestFilesAreMergedAndSkippedQueriesAreNamed(t *testing.T) {
	g := NewWithT(t)
	set, invalid := assemble([]file{
		{kind: "ConfigMap", name: "one", key: "k", text: []byte(queryText("a") + "bad: {}")},
		{kind: "ConfigMap", name: "two", key: "k", problem: "the key does not exist"},
		{kind: kindSecret, name: "three", key: "k", text: []byte(queryText("a") + queryText("b"))},
	})
	g.Expect(set.Queries).To(HaveExactElements(And(HaveField("Name", "a"), HaveField("Secret", false)), And(HaveField("Name", "b"), HaveField("Secret", true))))
	g.Expect(set.Invalid).To(Equal(3))
	g.Expect(invalid).To(Equal([]string{
		"ConfigMap one, key k: query bad: query: is required", "ConfigMap two, key k: the key does not exist",
		"Secret three, key k: query a: an earlier query has the same name",
	}))
}

func TestTheConditionNamesEveryProblem(t *testing.T) {
	type world struct {
		c       *api.Cluster
		p       *polled
		reports []*protocol.Report
	}
	set, _ := assemble([]file{{text: []byte(queryText("a"))}})
	fails := func(r *protocol.Report) {
		r.Queries.Failures = []protocol.QueryFailure{{Query: "a", Error: "error 1146"}}
	}
	failedBefore := func(w *world) {
		w.c.Status.Conditions = []metav1.Condition{{Type: api.ConditionMonitoringReady, Status: metav1.ConditionFalse, Reason: api.ReasonQueryFailed, Message: "before"}}
	}
	for name, tc := range map[string]struct {
		change       func(*world)
		reason, says string
	}{
		"all is well":       {func(*world) {}, api.ReasonReconciled, ""},
		"it fails on both":  {func(w *world) { fails(w.reports[0]); fails(w.reports[1]) }, api.ReasonQueryFailed, "query a on c1-1, c1-2: error 1146"},
		"an old query":      {func(w *world) { fails(w.reports[0]); w.reports[0].Queries.Hash = "old" }, api.ReasonReconciled, ""},
		"fixed":             {failedBefore, api.ReasonReconciled, ""},
		"not run yet":       {func(w *world) { failedBefore(w); w.reports[1].Queries.Ran = false }, api.ReasonQueryFailed, "before"},
		"no reports":        {func(w *world) { failedBefore(w); w.reports = nil }, api.ReasonQueryFailed, "before"},
		"fixed, one fenced": {func(w *world) { failedBefore(w); w.reports[1].MySQL, w.reports[1].Queries = nil, nil }, api.ReasonReconciled, ""},
		"several": {func(w *world) {
			w.p.podMonitor, w.p.invalid = &metav1.Condition{Reason: api.ReasonPodMonitorUnavailable, Message: "no CRD"}, []string{"bad file"}
			fails(w.reports[1])
		}, api.ReasonPodMonitorUnavailable, "no CRD. bad file. query a on c1-2"},
		"many": {func(w *world) { w.p.invalid = make([]string, 20) }, api.ReasonQueryInvalid, "12 more not shown"},
	} {
		w := &world{c: &api.Cluster{Spec: api.ClusterSpec{Monitoring: &api.MonitoringConfiguration{}}}, p: &polled{queries: set}}
		for _, instance := range []string{"c1-1", "c1-2"} {
			w.reports = append(w.reports, &protocol.Report{
				Instance: instance, MySQL: &protocol.MySQL{}, Queries: &protocol.Queries{Hash: set.Hash(), Ran: true},
			})
		}
		tc.change(w)
		got := decide(w.c, w.p, w.reports)
		if got.Reason != tc.reason || !strings.Contains(got.Message, tc.says) || (got.Status == metav1.ConditionTrue) != (tc.reason == api.ReasonReconciled) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
