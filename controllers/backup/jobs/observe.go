package jobs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// State is what is known of a Job.
type State struct {
	Exists  bool
	Created time.Time
	// Waiting is why the Job's container is not running yet.
	Waiting string
	// Unplaced is set if the Job has had no Pod on a node for longer than usual.
	Unplaced bool
	// Progress is nil if the container does not run or its port is unreachable, as under a NetworkPolicy.
	Progress *api.JobProgress
	// Result is nil until the Job has finished. It has a Failure, or the field that matches the task.
	Result *protocol.JobResult
	// FailureSeen is the time given to RecordFailure; zero before that.
	FailureSeen time.Time

	settings     string
	epoch        Epoch
	scratchGrows bool
}

// placedWithin keeps errors and remedies out of the status of a healthy Job, whose Pod briefly waits for its scratch volume.
const placedWithin = 5 * time.Second

// retriedWithin is placedWithin for an error that the scheduler retries. It reports one if it sees the Pod before the
// scratch volume's PVC, and the Pod keeps that message until the volume is provisioned.
const retriedWithin = 2 * time.Minute

// schedulerRetries reports whether a new Pod has only such an error.
func schedulerRetries(pod *corev1.Pod) bool {
	return time.Since(pod.CreationTimestamp.Time) <= retriedWithin && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse && c.Reason == corev1.PodReasonSchedulerError
	})
}

// MaxRetries is how often a backup, a verification or a restore starts again.
const MaxRetries = 5

// Interrupted reports whether the Job's Pod was evicted, deleted or killed, so that another attempt may succeed.
func (s State) Interrupted() bool {
	return s.Result != nil && s.Result.Failure != nil && s.Result.Failure.Cause == protocol.CauseInterrupted
}

// Retryable reports whether the Job was interrupted, or needs the larger scratch volume that a retry gets.
func (s State) Retryable() bool { return s.Interrupted() || s.outgrewScratch() }

// RetryMessage returns why a failed Job starts again.
func (s State) RetryMessage() string {
	if s.outgrewScratch() {
		return "the scratch volume was too small, so the next Job gets a larger one"
	}
	return s.Result.Failure.Message
}

// Observe reads the Job and its Pod from the API server. Pods are not watched: call it again while there is no result.
// Its only writes are those of fallBackToTag and expireIfStuck.
func (r *Runner) Observe(ctx context.Context, namespace, name string) (State, error) {
	job, err := r.job(ctx, namespace, name)
	if job == nil {
		return State{}, err
	}
	pods, err := r.pods(ctx, job)
	if err != nil {
		return State{}, err
	}
	result, err := r.result(ctx, job, pods)
	if result == nil && err == nil {
		err = r.expireIfStuck(ctx, job, pods)
	}
	if err != nil {
		return State{}, err
	}
	state := State{Exists: true, Created: job.CreationTimestamp.Time, Result: result, settings: job.Annotations[annotationSettings]}
	state.epoch = decodeEpoch(job.Annotations[annotationEpoch])
	state.scratchGrows = job.Annotations[annotationScratchGrows] != ""
	state.FailureSeen, _ = time.Parse(time.RFC3339Nano, job.Annotations[annotationFailureSeen]) // zero if absent or invalid
	switch {
	case state.Result != nil:
	case len(pods) == 0:
		state.Waiting = r.whyNoPod(ctx, job)
	default:
		if state.Waiting = waiting(&pods[0]); state.Waiting == "" {
			state.Progress = r.progress(ctx, pods[0].Status.PodIP)
		} else if err := r.fallBackToTag(ctx, &pods[0]); err != nil {
			state.Waiting += "; " + err.Error()
		}
	}
	withoutNode := len(pods) == 0 || pods[0].Spec.NodeName == "" && !schedulerRetries(&pods[0])
	state.Unplaced = state.Waiting != "" && withoutNode && time.Since(state.Created) > placedWithin
	if state.Unplaced && len(pods) > 0 {
		state.Waiting = strings.TrimSuffix(state.Waiting, ".") + ". If this lasts, check " + placementFields(&pods[0].Spec)
	}
	return state, nil
}

// whyNoPod repeats the Job controller's request as a dry run, because only an event reports a rejection.
func (r *Runner) whyNoPod(ctx context.Context, job *batchv1.Job) string {
	template := job.Spec.Template.DeepCopy()
	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	pod.Namespace, pod.Name, pod.Finalizers = job.Namespace, job.Name, nil
	if err := r.Client.Create(ctx, pod, client.DryRunAll); apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
		return fmt.Sprintf("Job %s cannot create its Pod: %v. Raise the quota or limit, or correct jobTemplate's resources or priorityClassName", job.Name, err)
	}
	return fmt.Sprintf("Job %s has no Pod yet; if this lasts, see its events", job.Name)
}

// result is nil while the Job can still finish.
func (r *Runner) result(ctx context.Context, job *batchv1.Job, pods []corev1.Pod) (*protocol.JobResult, error) {
	if result := resultOf(job, pods); result != nil || len(pods) == 0 {
		return result, nil
	}
	name, err := r.lostSnapshot(ctx, &pods[0])
	if name == "" {
		return nil, err
	}
	return &protocol.JobResult{Failure: &protocol.Failure{
		Cause:   protocol.CauseSnapshotMissing,
		Message: fmt.Sprintf("VolumeSnapshot %s was deleted before Job %s had its volume; use or take another backup", name, job.Name),
	}}, nil
}

// resultOf prefers what the task reported, except that a task stopped by the deadline only knows it was interrupted.
func resultOf(job *batchv1.Job, pods []corev1.Pod) *protocol.JobResult {
	kind, end := job.Labels[LabelTask], finished(job)
	result := parse(kind, job.Annotations[annotationResult])
	if result != nil {
		return result
	}
	if len(pods) > 0 {
		result = podResult(kind, &pods[0])
		// A stopped task does not know why it was stopped. Deleting the Job itself is a cancellation, not an
		// interruption.
		switch why := disruption(&pods[0]); {
		case !unexplained(result):
		case job.DeletionTimestamp != nil:
			result.Failure.Cause = protocol.CauseOther
		case why != "":
			result = interrupted("Pod %s was %s", pods[0].Name, why)
		}
	}
	switch {
	case end == nil, result != nil && result.Failure == nil:
		return result
	case end.Reason == batchv1.JobReasonDeadlineExceeded:
		return failure("Job %s exceeded its deadline; check that its Pod can be scheduled, or raise jobTemplate.deadline", job.Name)
	case result != nil || len(pods) > 0 && pods[0].Status.Phase == corev1.PodRunning:
		return result
	}
	return interrupted("the Pod of Job %s was deleted before its result was read, for example by a node drain", job.Name)
}

// disruption says how a Pod was stopped from outside; empty if it was not.
func disruption(pod *corev1.Pod) string {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue {
			return "evicted: " + strings.TrimSpace(c.Reason+" "+c.Message)
		}
	}
	switch {
	case pod.Status.Phase == corev1.PodFailed && pod.Status.Reason != "":
		return "stopped by its node: " + strings.TrimSpace(pod.Status.Reason+" "+pod.Status.Message)
	case pod.DeletionTimestamp != nil:
		return "deleted"
	}
	return ""
}

func unexplained(r *protocol.JobResult) bool {
	return r != nil && r.Failure != nil && (r.Failure.Cause == protocol.CauseOther || r.Failure.Cause == protocol.CauseInterrupted)
}

func interrupted(format string, args ...any) *protocol.JobResult {
	r := failure(format, args...)
	r.Failure.Cause = protocol.CauseInterrupted
	return r
}

// finished is the condition that ends the Job, or nil.
func finished(job *batchv1.Job) *batchv1.JobCondition {
	final := []batchv1.JobConditionType{batchv1.JobComplete, batchv1.JobFailed, batchv1.JobFailureTarget}
	for i, c := range job.Status.Conditions {
		if c.Status == corev1.ConditionTrue && slices.Contains(final, c.Type) {
			return &job.Status.Conditions[i]
		}
	}
	return nil
}

// exitKilled is the exit code after SIGKILL.
const exitKilled = 137

func podResult(kind string, pod *corev1.Pod) *protocol.JobResult {
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		exit := c.State.Terminated
		if exit == nil || c.Name != Container && (exit.ExitCode == 0 || pod.Status.Phase != corev1.PodFailed) {
			continue
		}
		result := parse(kind, exit.Message)
		switch {
		case result != nil && result.Failure == nil:
			return result
		case exit.Reason == "OOMKilled":
			return failure("Pod %s was OOM-killed; raise the memory limit in jobTemplate.resources", pod.Name)
		case pod.Status.Reason != "": // an eviction explains more than the exit code
		case result != nil:
			return result
		case exit.ExitCode == exitKilled || exit.Reason == "Unknown": // The runtime reports Unknown after a reboot.
			return interrupted("container %s of Pod %s was killed; if that recurs, check the node and the memory limit in jobTemplate.resources", c.Name, pod.Name)
		default:
			return failure("container %s of Pod %s exited with code %d and no result: %s",
				c.Name, pod.Name, exit.ExitCode, cmp.Or(tail(exit.Message), exit.Reason))
		}
	}
	if pod.Status.Phase == corev1.PodFailed {
		return failure("Pod %s failed: %s", pod.Name, strings.TrimSpace(pod.Status.Reason+" "+pod.Status.Message))
	}
	return nil
}

// parse is nil unless text is a failure or the result of this kind of task.
func parse(kind, text string) *protocol.JobResult {
	r := &protocol.JobResult{}
	if json.Unmarshal([]byte(text), r) != nil {
		return nil
	}
	if r.Failure != nil {
		r.Failure.Cause = cmp.Or(r.Failure.Cause, protocol.CauseOther)
		return r
	}
	has := map[string]bool{
		taskBackup: r.Backup != nil, taskVerify: r.Verify != nil, taskPrune: r.Prune != nil, taskDelete: r.Delete != nil, taskRestore: r.Restore != nil,
	}
	if !has[kind] {
		return nil
	}
	return r
}

func failure(format string, args ...any) *protocol.JobResult {
	return &protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseOther, Message: fmt.Sprintf(format, args...)}}
}

// tail is the end of a log, short enough for an event.
func tail(log string) string {
	const longest = 600
	log = strings.TrimSpace(log)
	return strings.ToValidUTF8(log[max(0, len(log)-longest):], "")
}

// waiting is empty once the task's container runs.
func waiting(pod *corev1.Pod) string {
	if slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.Name == Container && c.State.Running != nil
	}) {
		return ""
	}
	overdue := time.Since(pod.CreationTimestamp.Time) > placedWithin && !schedulerRetries(pod)
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse && overdue {
			return fmt.Sprintf("Pod %s is not scheduled: %s", pod.Name, c.Message)
		}
	}
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if w := c.State.Waiting; w != nil && w.Message != "" {
			return fmt.Sprintf("Pod %s cannot start: %s: %s", pod.Name, w.Reason, w.Message)
		}
	}
	return fmt.Sprintf("Pod %s is starting", pod.Name)
}

// progressClient uses no proxy, keeps no connection to short-lived Pods and follows no redirect.
var progressClient = &http.Client{
	Timeout:       time.Second,
	Transport:     &http.Transport{DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func (r *Runner) progress(ctx context.Context, podIP string) *api.JobProgress {
	if podIP == "" {
		return nil
	}
	address := net.JoinHostPort(podIP, strconv.Itoa(cmp.Or(r.ProgressPort, api.PortProbes)))
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+protocol.PathProgress, nil)
	if err != nil {
		return nil
	}
	response, err := progressClient.Do(request)
	if err != nil {
		return nil
	}
	defer func() { _ = response.Body.Close() }()
	var p protocol.Progress
	err = json.NewDecoder(io.LimitReader(response.Body, protocol.MaxJobResult)).Decode(&p)
	if err != nil || response.StatusCode != http.StatusOK || p.Step == "" {
		return nil
	}
	return &api.JobProgress{Step: p.Step, Bytes: p.Bytes, TotalBytes: p.TotalBytes, Percent: p.Percent, SecondsLeft: p.SecondsLeft}
}
