package cmd

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/control"
)

// expect runs a command line. Its output, followed by its error, must contain want.
func (w *world) expect(line string, code int, want string) {
	w.t.Helper()
	out, err := w.call(strings.Fields(line)...)
	if err != nil {
		out += err.Error()
	}
	if ExitCode(err) != code || !strings.Contains(out, want) {
		w.t.Errorf("%s: exit code %d, %q; want %d, %q", line, ExitCode(err), out, code, want)
	}
}

// metricsDialer routes every port-forward to a server of metrics.
func metricsDialer(t *testing.T) func() (control.Dialer, error) {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, "metrics of "+r.Host) }))
	t.Cleanup(s.Close)
	return func() (control.Dialer, error) {
		return func(ctx context.Context, _, _ string, _ int) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", s.Listener.Addr().String())
		}, nil
	}
}

func rolling(r api.RolloutStatus) *api.Cluster {
	c := storedCluster()
	c.Spec.PrimaryUpdateStrategy, c.Status.Rollout = api.UpdateUnsupervised, &r
	return c
}

func TestRolloutStatusEndsWhenWaitingCannotHelp(t *testing.T) {
	outdated := storedCluster()
	outdated.Status.Conditions = []metav1.Condition{{Type: api.ConditionUpToDate, Reason: api.ReasonPodsOutdated}}
	invalid := rolling(api.RolloutStatus{State: api.RolloutComplete})
	invalid.Status.Conditions = []metav1.Condition{{Type: api.ConditionSpecValid, Status: metav1.ConditionFalse, Message: "no such catalog"}}
	for name, tc := range map[string]struct {
		cluster *api.Cluster
		code    int
		want    string
	}{
		"complete":           {rolling(api.RolloutStatus{State: api.RolloutComplete}), 0, "Complete"},
		"of an earlier spec": {rolling(api.RolloutStatus{State: api.RolloutComplete, ObservedGeneration: -1}), ExitTimeUp, "waiting for the operator"},
		"in progress":        {rolling(api.RolloutStatus{State: api.RolloutProgressing, Instances: []string{"c1-2"}}), ExitTimeUp, "instance 1 of 3"},
		"blocked":            {rolling(api.RolloutStatus{State: api.RolloutBlocked, Message: "take a backup"}), ExitTimeUp, "take a backup"},
		"halted":             {rolling(api.RolloutStatus{State: api.RolloutHalted, Message: "c1-2 crashed"}), ExitFailed, "c1-2 crashed"},
		"supervised":         {rolling(api.RolloutStatus{State: api.RolloutWaitingForUser, Message: "promote"}), ExitFailed, "promote"},
		"no strategy":        {storedCluster(), 0, "Complete"},
		"manual, outdated":   {outdated, ExitFailed, "kubectl cnmsql restart c1"},
		"invalid":            {invalid, ExitFailed, "no such catalog"},
	} {
		t.Run(name, func(t *testing.T) {
			newWorld(t, tc.cluster).expect("rollout status --wait --timeout 1ms", tc.code, tc.want)
		})
	}
}

func TestRolloutRetryDoesNotReportTheEarlierHalt(t *testing.T) {
	w := newWorld(t, rolling(api.RolloutStatus{State: api.RolloutHalted, Message: "c1-2 crashed"}))
	w.expect("rollout status", ExitFailed, "c1-2 crashed")
	w.expect("status", 0, "Halted: c1-2 crashed")
	w.expect("rollout retry --wait --timeout 1ms", ExitTimeUp, "waiting for the operator")
	w.update("c1", func(c *api.Cluster) { c.Status.Rollout.Retry = c.Annotations[api.AnnotationRolloutRetry] })
	w.expect("rollout status", ExitFailed, "c1-2 crashed")

	w = newWorld(t, rolling(api.RolloutStatus{State: api.RolloutComplete}))
	if w.expect("rollout retry", 0, "nothing to retry"); len(w.get("c1").Annotations) > 0 {
		t.Error("a retry was requested")
	}
}

func TestUpgradeChangesTheImageOrTheSeries(t *testing.T) {
	w := newWorld(t, storedCluster())
	w.expect("upgrade --yes", ExitFailed, "either --image or --series")
	w.expect("upgrade --series 9.7 --yes", ExitFailed, "no spec.imageCatalogRef")
	w.expect("upgrade --image mysql:9.8", ExitFailed, "add --yes")
	if got := w.get("c1").Spec.ImageName; got != "mysql:9.7" {
		t.Errorf("a refused request set the image %s", got)
	}

	c := storedCluster()
	c.Spec.ImageName, c.Spec.ImageCatalogRef = "", &api.ImageCatalogRef{Kind: api.KindImageCatalog, Name: "mysql", Series: "8.0"}
	w = newWorld(t, c)
	if w.expect("upgrade --series 8.4 --yes", 0, "primaryUpdateStrategy is manual"); w.get("c1").Spec.ImageCatalogRef.Series != "8.4" {
		t.Error("the series was not set")
	}
	w.expect("upgrade --image mysql:9.7 --yes", 0, "requested")
	if s := w.get("c1").Spec; s.ImageName != "mysql:9.7" || s.ImageCatalogRef != nil {
		t.Errorf("image %q, catalog %v", s.ImageName, s.ImageCatalogRef)
	}
}

func TestResizeWaitsForTheCapacityOfEveryVolume(t *testing.T) {
	c := storedCluster()
	c.Status.InstanceNames = c.Status.InstanceNames[:2]
	large, small := aClaim(c, "c1-1", "c1-1"), aClaim(c, "c1-2", "c1-2")
	large.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("3Gi")}
	small.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("2Gi")}
	w := newWorld(t, c, large, small)
	w.expect("resize c1 big", ExitFailed, "such as 200Gi")
	w.expect("resize 500Mi", ExitFailed, "cannot shrink")
	w.expect("resize 2Gi --binlog", ExitFailed, "no spec.binlogStorage")
	w.expect("resize 2Gi --wait", 0, "2 of 2 volumes have 2Gi")
	w.expect("resize 3Gi --wait --timeout 1ms", ExitTimeUp, "remaining: c1-2")
	if got := w.get("c1").Spec.Storage.Size; got.String() != "3Gi" {
		t.Errorf("size %s", &got)
	}
	w.update("c1", func(c *api.Cluster) {
		c.Status.ReachedStorage = &api.ReachedStorage{Size: new(resource.MustParse("2Gi"))}
	})
	w.expect("resize 1Gi", ExitFailed, "cannot shrink")
	w.update("c1", func(c *api.Cluster) {
		c.Spec.Storage.Size, c.Status.Storage = resource.MustParse("50Mi"), &api.StorageStatus{Data: api.AcceptedStorage{Bytes: 2 << 30}}
	})
	w.expect("resize 1Gi", ExitFailed, "current size 2Gi")
	w.expect("resize 2Gi --wait", 0, "2 of 2 volumes have 2Gi")
	w.update("c1", func(c *api.Cluster) {
		c.Status.Conditions = []metav1.Condition{{Type: api.ConditionVolumesReady, Reason: api.ReasonResizeRefused, Message: "no expansion"}}
	})
	w.expect("resize 3Gi --wait", ExitFailed, "no expansion")
}

func TestMaintenanceOpensAndClosesTheWindow(t *testing.T) {
	w := newWorld(t, storedCluster())
	if w.expect("maintenance unset", 0, "closed"); w.get("c1").Spec.NodeMaintenanceWindow != nil {
		t.Error("closing a closed window changed the spec")
	}
	if w.expect("maintenance set", 0, "open"); !w.get("c1").MaintenanceInProgress() {
		t.Error("the window is closed")
	}
	if w.expect("maintenance unset c1", 0, "closed"); w.get("c1").MaintenanceInProgress() {
		t.Error("the window is open")
	}
}

func TestReloadIsRequestedOnlyUnderTheManualStrategy(t *testing.T) {
	w := newWorld(t, storedCluster())
	if w.expect("reload", 0, "reload requested"); w.get("c1").Annotations[api.AnnotationReload] == "" {
		t.Error("no request")
	}
	w = newWorld(t, rolling(api.RolloutStatus{State: api.RolloutComplete}))
	if w.expect("reload --wait", 0, "nothing to request"); len(w.get("c1").Annotations) > 0 {
		t.Error("a reload was requested")
	}
}

func TestReloadWaitsForTheAnswerToThisRequest(t *testing.T) {
	c := storedCluster()
	c.Status.InstanceNames, c.Annotations = []string{"c1-1"}, map[string]string{api.AnnotationReload: "now"}
	answer := func(r protocol.Reload) *protocol.Report {
		return &protocol.Report{Server: protocol.Server{Reload: &r}}
	}
	for name, tc := range map[string]struct {
		report  *protocol.Report
		done    bool
		problem string
	}{
		"unreachable":        {},
		"an earlier request": {report: answer(protocol.Reload{Request: "before", Outcome: protocol.ReloadApplied})},
		"applied":            {report: answer(protocol.Reload{Request: "now", Outcome: protocol.ReloadApplied}), done: true},
		"static":             {report: answer(protocol.Reload{Request: "now", Outcome: protocol.ReloadNeedsRestart, Static: []string{"back_log"}}), problem: "back_log needs a restart"},
		"rejected":           {report: answer(protocol.Reload{Request: "now", Outcome: protocol.ReloadFailed, Error: "unknown variable"}), problem: "unknown variable"},
	} {
		done, _, err := reloadProgress(c, map[string]*protocol.Report{"c1-1": tc.report})
		if done != tc.done || (err == nil) != (tc.problem == "") || err != nil && !strings.Contains(err.Error(), tc.problem) {
			t.Errorf("%s: %t, %v", name, done, err)
		}
	}
}

func TestMetricsAreThoseOfThePrimaryOrOfTheNamedInstance(t *testing.T) {
	for want, args := range map[string][]string{"c1-1": {"metrics"}, "c1-2": {"metrics", "2"}, "c1-3": {"metrics", "c1", "c1-3"}} {
		var out strings.Builder
		o := newWorld(t, storedCluster()).options(&out)
		o.Dial = metricsDialer(t)
		root := New(o)
		root.SetArgs(args)
		if err := root.ExecuteContext(t.Context()); err != nil || out.String() != "metrics of "+want {
			t.Errorf("%v: %q, %v", args, &out, err)
		}
	}
}

// exists reads an object of namespace a.
func (w *world) exists(name string, into client.Object) bool {
	w.t.Helper()
	err := w.client.Get(w.t.Context(), client.ObjectKey{Namespace: "a", Name: name}, into)
	if client.IgnoreNotFound(err) != nil {
		w.t.Fatal(err)
	}
	return err == nil
}
