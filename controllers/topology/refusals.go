package topology

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/topology/plan"
)

// refusalShown is how long a refusal must last before the status shows it. Shorter ones resolve themselves: a new
// Cluster's ServiceAccount is about to be created, or an object of an earlier Cluster is still being deleted.
const refusalShown = 5 * time.Second

// refusal is the API server's rejection of a request for an instance.
type refusal struct {
	// text is the message with its remedy, and reason is the condition's reason.
	text, reason string
	// since and last are the times of the first and the latest of this instance's consecutive refusals.
	since, last time.Time
	// newlyShown is true if the latest refusal is the first that the status shows.
	newlyShown bool
}

// lasts reports whether the refusals have gone on for long enough to be shown.
func (f refusal) lasts() bool { return f.last.Sub(f.since) >= refusalShown }

// refusals remembers the refusals of the last pass over each Cluster. Only messages depend on it, and a forgotten
// refusal occurs again. The zero value is ready to use.
type refusals struct {
	of scope.Memo[map[string]refusal] // by instance
}

// note records the refusals of a completed pass, and returns the texts that are new or changed.
func (r *refusals) note(cluster types.NamespacedName, refused map[string]refusal) (news []string) {
	before, _ := r.of.Get(cluster)
	for name, now := range refused {
		old, known := before[name]
		if known {
			now.since = old.since
			now.newlyShown = now.lasts() && !old.lasts()
			refused[name] = now
		}
		if old.text != now.text {
			news = append(news, now.text)
		}
	}
	if len(refused) == 0 {
		r.of.Delete(cluster)
		return nil
	}
	r.of.Put(cluster, refused)
	return news
}

// shown returns the refusal to show for an instance; empty if there is none, or it has only just begun.
func (r *refusals) shown(cluster types.NamespacedName, instance string) (text, reason string) {
	last, _ := r.of.Get(cluster)
	if f, ok := last[instance]; ok && f.lasts() {
		return f.text, f.reason
	}
	return "", ""
}

// again returns the delay until the next retry; zero if nothing is refused. The delay is as long as the refusal has
// lasted, within bounds. It is the minimum when the refusal is due to be shown.
func (r *refusals) again(cluster types.NamespacedName, now time.Time) (wait time.Duration) {
	last, _ := r.of.Get(cluster)
	for _, f := range last {
		next := min(max(now.Sub(f.since), scope.FirstRetry), scope.LongestRetry)
		if f.newlyShown {
			next = scope.FirstRetry
		}
		wait = sooner(wait, next)
	}
	return wait
}

func (r *refusals) forget(cluster types.NamespacedName) { r.of.Delete(cluster) }

// refused converts an error to a refusal. It returns false for other errors, such as an unreachable API server.
func refused(a plan.Action, err error, now time.Time) (refusal, bool) {
	if taken, ok := errors.AsType[*apply.ForeignError](err); ok {
		return refusal{text: taken.Error(), reason: api.ReasonForeignObject, since: now, last: now}, true
	}
	if scope.NamespaceRefused(err) {
		return refusal{text: "the namespace is being deleted", reason: api.ReasonApplyFailed, since: now, last: now}, true
	}
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return refusal{}, false
	}
	code := status.Status().Code
	rejected := code >= http.StatusBadRequest && code < http.StatusInternalServerError && code != http.StatusTooManyRequests && code != http.StatusConflict
	if !rejected && !apierrors.IsInternalError(err) { // an unreachable admission webhook is an internal error
		return refusal{}, false
	}
	text := fmt.Sprintf("the API server refuses to %s: %s", request(a), strings.TrimSuffix(err.Error(), "."))
	if what := whatToDo(a, err.Error()); what != "" {
		text += "; " + what
	}
	return refusal{text: text, reason: api.ReasonApplyFailed, since: now, last: now}, true
}

// request describes an action's request for the user.
func request(a plan.Action) string {
	switch a.Kind {
	case plan.PinServices:
		return "route writes to " + a.Instance
	case plan.CreateVolumes:
		return "create its PVCs"
	case plan.CreatePod:
		return "create its Pod"
	case plan.DeletePod:
		return "delete its Pod"
	case plan.LabelPod:
		return "label its Pod"
	case plan.FreeLease:
		return "release its primary Lease"
	case plan.DeleteVolume, plan.DeleteUnbound:
		return "delete its PVC " + a.Volume
	case plan.RecordFailover, plan.ClearAcceptLoss, plan.ClearGroupRecover, plan.ClearForcePromotion, plan.RewriteReinit:
		return "annotate the Cluster"
	}
	return string(a.Kind)
}

// remedies map the text of a refusal to advice, and the first match applies. A field of the Pod is mapped to the
// Cluster field that it comes from.
var remedies = []struct{ says, do string }{
	{"cannot delete resource", "grant the operator that permission by reapplying its manifests"},
	{"exceeded quota", "change that quota, or spec.resources, spec.storage or spec.instances"},
	{"failed quota", "change that quota, or set the requests and limits that it requires in spec.resources"},
	{"violates PodSecurity", "change the Pod Security level of the namespace, or spec.podSecurityContext and spec.securityContext"},
	{"no PriorityClass", "create that PriorityClass, or correct spec.priorityClassName"},
	{" per Container", "correct spec.resources, or change that LimitRange"},
	{" per Pod", "correct spec.resources, or change that LimitRange"},
	{" per PersistentVolumeClaim", "correct spec.storage or spec.binlogStorage, or change that LimitRange"},
	{"service account", "the operator creates it: see the Cluster's other conditions and events"},
	{"admission webhook", "satisfy the policy behind that webhook, or change it"},
	{".tolerations", "correct spec.affinity.tolerations"},
	{".nodeSelector", "correct spec.affinity.nodeSelector"},
	{"ffinity", "correct spec.affinity"},
	{".topologySpreadConstraints", "correct spec.topologySpreadConstraints"},
	{".volumes[", "correct spec.volumes"},
	{".volumeMounts", "correct spec.volumeMounts or spec.sidecars"},
	{".resources", "correct spec.resources"},
	{".envFrom", "correct spec.envFrom"},
	{".env[", "correct spec.env"},
	{"ecurityContext", "correct spec.podSecurityContext or spec.securityContext"},
	{"riorityClassName", "correct spec.priorityClassName"},
	{"chedulerName", "correct spec.schedulerName"},
	{".imagePullSecrets", "correct spec.imagePullSecrets"},
	{"ontainers[", "correct spec.sidecars"},
	{"metadata.", "correct spec.inheritedMetadata"},
}

func whatToDo(a plan.Action, text string) string {
	if a.Kind == plan.CreateVolumes && strings.Contains(text, "is invalid") {
		return "correct spec.storage or spec.binlogStorage"
	}
	for _, r := range remedies {
		if strings.Contains(text, r.says) {
			return r.do
		}
	}
	return ""
}
