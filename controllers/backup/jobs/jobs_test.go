package jobs

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestNamesAreDistinctDNSLabels(t *testing.T) {
	long, seen := strings.Repeat("a", 250), map[string]bool{}
	for _, prefix := range []string{"c1", "a.b", "a-b", long + "x", long + "y", strings.Repeat("a.", 100) + "a"} {
		name := Name(prefix, "backup-12345")
		if len(validation.IsDNS1123Label(name)) > 0 || seen[name] || !strings.HasSuffix(name, "-backup-12345") {
			t.Errorf("%s gives %s", prefix, name)
		}
		seen[name] = true
	}
}

func TestATemplateOverridesAnotherFieldByField(t *testing.T) {
	hour, size := &metav1.Duration{Duration: time.Hour}, new(resource.MustParse("5Gi"))
	base := &api.JobTemplate{TTL: hour, PriorityClassName: "low", Labels: map[string]string{"a": "1", "b": "1"}, Scratch: &api.ScratchVolume{Size: size}}
	before := base.DeepCopy()
	got := Merge(base, &api.JobTemplate{PriorityClassName: "high", Labels: map[string]string{"b": "2"}, Scratch: &api.ScratchVolume{StorageClass: new("fast")}})
	want := &api.JobTemplate{
		TTL: hour, PriorityClassName: "high", Labels: map[string]string{"a": "1", "b": "2"}, Annotations: map[string]string{},
		Scratch: &api.ScratchVolume{Size: size, StorageClass: new("fast")},
	}
	if diff := cmp.Diff(want, got) + cmp.Diff(before, base); diff != "" {
		t.Error(diff)
	}
}

func TestAJobsPodIsNeverTakenForAnInstance(t *testing.T) {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c1", Namespace: "shop"}}
	c.Spec.Storage.PVCTemplate = &corev1.PersistentVolumeClaimSpec{VolumeName: "the-instances", StorageClassName: new("fast")}
	c.Default()
	labels := map[string]string{api.LabelCluster: "c1", api.LabelRole: api.RolePrimary, "team": "db"}
	job := newBuilder(Spec{
		Name: "j", Owner: c, Cluster: c, Template: &api.JobTemplate{Labels: labels}, Job: protocol.Job{Backup: &protocol.BackupJob{}},
	}, "operator").job()
	pod := job.Spec.Template
	claim := pod.Spec.Volumes[len(pod.Spec.Volumes)-1].Ephemeral.VolumeClaimTemplate
	for _, got := range []map[string]string{pod.Labels, claim.Labels} {
		if got[api.LabelCluster] != "" || got[api.LabelRole] != "" || got[api.LabelBackupCluster] != "c1" || got["team"] != "db" {
			t.Errorf("labels %v", got)
		}
	}
	if job.Labels[api.LabelCluster] != "c1" || *pod.Spec.AutomountServiceAccountToken || *job.Spec.BackoffLimit != 0 {
		t.Errorf("Job %+v", job)
	}
	if claim.Spec.VolumeName != "" || *claim.Spec.StorageClassName != "fast" {
		t.Errorf("scratch claim %+v", claim.Spec)
	}
}

func TestEveryFinishedJobHasAResult(t *testing.T) {
	const success, denied = `{"backup":{"sha256":"abc"}}`, `{"failure":{"cause":"StoreAccessDenied","message":"denied"}}`
	exited := func(code int32, reason, message string) []corev1.Pod {
		return []corev1.Pod{{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
			Name: Container, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Reason: reason, Message: message}},
		}}}}}
	}
	for name, tc := range map[string]struct {
		pods   []corev1.Pod
		failed string // the reason of the Job's condition
		want   string
	}{
		"no Pod yet":            {want: "unfinished"},
		"running":               {pods: []corev1.Pod{{Status: corev1.PodStatus{Phase: corev1.PodRunning}}}, want: "unfinished"},
		"success":               {pods: exited(0, "", success), want: "success"},
		"success at deadline":   {pods: exited(0, "", success), failed: batchv1.JobReasonDeadlineExceeded, want: "success"},
		"reported failure":      {pods: exited(1, "", denied), failed: batchv1.JobReasonBackoffLimitExceeded, want: "StoreAccessDenied: denied"},
		"deadline":              {pods: exited(1, "", denied), failed: batchv1.JobReasonDeadlineExceeded, want: "jobTemplate.deadline"},
		"OOM kill":              {pods: exited(137, "OOMKilled", ""), want: "jobTemplate.resources"},
		"crash":                 {pods: exited(2, "Error", strings.Repeat("é", 2000)+"panic: boom"), want: "panic: boom"},
		"another task's result": {pods: exited(0, "", `{"prune":{}}`), want: "no result"},
		"eviction":              {pods: []corev1.Pod{{Status: corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted"}}}, want: "Evicted"},
		"deleted Pod":           {failed: batchv1.JobReasonBackoffLimitExceeded, want: "was deleted"},
	} {
		job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{LabelTask: taskBackup}}}
		if tc.failed != "" {
			job.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobFailed, Status: corev1.ConditionTrue, Reason: tc.failed}}
		}
		got := "unfinished"
		if r := resultOf(job, tc.pods); r != nil && r.Failure != nil {
			got = fmt.Sprintf("%s: %s", r.Failure.Cause, r.Failure.Message)
		} else if r != nil && r.Backup.SHA256 == "abc" {
			got = "success"
		}
		if !strings.Contains(got, tc.want) || len(got) > 1024 {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestProgressIsReadFromThePodAndIsOptional(t *testing.T) {
	answers := make(chan string, 2)
	answers <- `{"step":"uploading","bytes":5,"totalBytes":10,"percent":50,"secondsLeft":3}`
	answers <- "<html>"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, <-answers) }))
	address := server.Listener.Addr().(*net.TCPAddr)
	r := &Runner{ProgressPort: address.Port}
	want := &api.JobProgress{Step: "uploading", Bytes: 5, TotalBytes: 10, Percent: 50, SecondsLeft: 3}
	if diff := cmp.Diff(want, r.progress(t.Context(), address.IP.String())); diff != "" {
		t.Error(diff)
	}
	if got := r.progress(t.Context(), address.IP.String()); got != nil {
		t.Errorf("from a bad answer: %+v", got)
	}
	server.Close()
	if got := r.progress(t.Context(), address.IP.String()); got != nil {
		t.Errorf("from a closed port: %+v", got)
	}
}

func TestAPodIsKeptUntilItsFinalPhaseIsSet(t *testing.T) {
	exited := corev1.ContainerStatus{Name: Container, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}}
	sidecar := corev1.ContainerStatus{Name: "proxy", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}
	for name, tc := range map[string]struct {
		phase      corev1.PodPhase
		containers []corev1.ContainerStatus
		kept       bool
	}{
		"just exited":        {corev1.PodRunning, []corev1.ContainerStatus{exited}, true},
		"never seen running": {corev1.PodPending, []corev1.ContainerStatus{exited}, true},
		"not started":        {corev1.PodPending, nil, false},
		"succeeded":          {corev1.PodSucceeded, []corev1.ContainerStatus{exited}, false},
		"with a sidecar":     {corev1.PodRunning, []corev1.ContainerStatus{exited, sidecar}, false},
	} {
		pods := []corev1.Pod{{Status: corev1.PodStatus{Phase: tc.phase, ContainerStatuses: tc.containers}}}
		if got := finishing(&batchv1.Job{}, pods); got != tc.kept {
			t.Errorf("%s: kept is %t, want %t", name, got, tc.kept)
		}
	}
}

func TestAutoscalersLeaveARunningJobAlone(t *testing.T) {
	const karpenter, autoscaler = "karpenter.sh/do-not-disrupt", "cluster-autoscaler.kubernetes.io/safe-to-evict"
	c := &api.Cluster{}
	c.Spec.InheritedMetadata = &api.EmbeddedMetadata{Annotations: map[string]string{autoscaler: "true"}}
	spec := Spec{Owner: c, Cluster: c, Job: protocol.Job{Verify: &protocol.VerifyJob{}}}
	if got := newBuilder(spec, "operator").pod().Annotations; got[karpenter] != "true" || got[autoscaler] != "false" {
		t.Errorf("by default: %v", got)
	}
	spec.Template = &api.JobTemplate{Annotations: map[string]string{karpenter: "false"}}
	if got := newBuilder(spec, "operator").pod().Annotations; got[karpenter] != "false" || got[autoscaler] != "false" {
		t.Errorf("with jobTemplate.annotations: %v", got)
	}
}

func TestOnlyAPodThatWasStoppedFromOutsideIsInterrupted(t *testing.T) {
	const stopped, denied = `{"failure":{"cause":"Failed"}}`, `{"failure":{"cause":"StoreAccessDenied"}}`
	exit := func(code int32, reason string) func(*batchv1.Job, *corev1.Pod) {
		return func(_ *batchv1.Job, pod *corev1.Pod) {
			pod.Status.ContainerStatuses[0].State.Terminated = &corev1.ContainerStateTerminated{ExitCode: code, Reason: reason}
		}
	}
	evicted := func(_ *batchv1.Job, pod *corev1.Pod) {
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}}
	}
	for name, tc := range map[string]struct {
		message string
		change  func(*batchv1.Job, *corev1.Pod)
		want    bool
	}{
		"failed":                  {stopped, func(*batchv1.Job, *corev1.Pod) {}, false},
		"evicted":                 {stopped, evicted, true},
		"evicted and killed":      {"", evicted, true},
		"evicted after success":   {`{"backup":{}}`, evicted, false},
		"evicted after a failure": {denied, evicted, false},
		"deleted":                 {stopped, func(_ *batchv1.Job, pod *corev1.Pod) { pod.DeletionTimestamp = &metav1.Time{} }, true},
		"node shutdown":           {stopped, func(_ *batchv1.Job, pod *corev1.Pod) { pod.Status.Reason = "Terminated" }, true},
		"killed":                  {"", exit(137, "Error"), true},
		"node reboot":             {"", exit(255, "Unknown"), true},
		"OOM-killed":              {"", exit(137, "OOMKilled"), false},
		"crashed":                 {"", exit(2, "Error"), false},
		"killed with its Job": {"", func(job *batchv1.Job, pod *corev1.Pod) {
			exit(137, "Error")(job, pod)
			job.DeletionTimestamp = &metav1.Time{}
		}, false},
		"deleted with its Job": {stopped, func(job *batchv1.Job, pod *corev1.Pod) {
			job.DeletionTimestamp, pod.DeletionTimestamp = &metav1.Time{}, &metav1.Time{}
		}, false},
		"deleted at the deadline": {stopped, func(job *batchv1.Job, pod *corev1.Pod) {
			pod.DeletionTimestamp = &metav1.Time{}
			job.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobFailureTarget, Status: corev1.ConditionTrue, Reason: batchv1.JobReasonDeadlineExceeded}}
		}, false},
	} {
		job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{LabelTask: taskBackup}}}
		pod := corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodFailed, ContainerStatuses: []corev1.ContainerStatus{{
			Name: Container, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: tc.message}},
		}}}}
		tc.change(job, &pod)
		if got := (State{Result: resultOf(job, []corev1.Pod{pod})}).Interrupted(); got != tc.want {
			t.Errorf("%s: interrupted is %t", name, got)
		}
	}
}
