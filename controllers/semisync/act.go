package semisync

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
)

// SetTimeout is the timeout of one request to a primary.
const SetTimeout = 3 * time.Second

// act writes the status first. The status must never show more acknowledgements than the primary waits for, so a lower
// count is stored before it is sent to the primary. A conflict means that c is stale. Elections rely on the count, so
// nothing that a stalled operator decided may take effect late.
func (r *Reconciler) act(ctx context.Context, c *api.Cluster, d Decision) (ctrl.Result, error) {
	key := client.ObjectKeyFromObject(c)
	if later := status.Moving(c, time.Now(), d.unreachableSince); later > 0 && d.onlyInformational(c.Status.SemiSync) {
		r.remember(key, d.Memory)
		if pause := d.Pause(); pause > 0 {
			later = min(later, pause)
		}
		return ctrl.Result{RequeueAfter: later}, nil
	}
	before := meta.FindStatusCondition(c.Status.Conditions, api.ConditionSemiSyncReady)
	newLoss := d.Condition.Reason == api.ReasonRelayLogLost && (before == nil || before.Reason != api.ReasonRelayLogLost)
	_, err := status.Apply(ctx, r.Client, Manager, c, status.Owns{SemiSync: true},
		status.Fields{Conditions: []metav1.Condition{d.Condition}, SemiSync: d.Status, Unchanged: true})
	if err != nil {
		return ctrl.Result{}, err
	}
	if newLoss {
		r.Events.Eventf(c, nil, corev1.EventTypeWarning, api.EventRelayLogLost, "CheckReplicas", "%s", d.Condition.Message)
	}
	if c.Status.AcksBegan() && d.Status != nil && d.Status.Effective == 0 && c.MayGoAlone() {
		ctrl.LoggerFrom(ctx).Info("no replica can acknowledge, so the primary goes on alone", "primary", d.Primary)
	}
	r.remember(key, d.Memory)
	if d.Settings != nil {
		call, cancel := context.WithTimeout(ctx, SetTimeout)
		defer cancel()
		if err := r.Instances.SetSemiSync(call, key, d.Primary, *d.Settings); err != nil {
			return ctrl.Result{}, fmt.Errorf("requesting that %s %s: %w", d.Primary, d.describeRequest(), err)
		}
		r.remember(key, d.Granted())
		r.reportRequest(ctx, c, d)
	}
	return ctrl.Result{RequeueAfter: d.Pause()}, nil
}

// Pause is the requeue delay; zero to wait for the next change. Polling is needed because under load the replicas'
// reports change constantly and no single change ends a wait, and without load they may not change at all.
func (d Decision) Pause() time.Duration {
	switch {
	case d.Presses:
		return AskTimeout
	case d.Waits:
		return protocol.WatchHeartbeat
	}
	return 0
}

// onlyInformational reports whether only informational fields change: the ackers, and whether semi-sync is active.
func (d Decision) onlyInformational(before *api.SemiSyncStatus) bool {
	return d.Settings == nil && d.Status != nil && before != nil && d.Status.Configured == before.Configured &&
		d.Status.Effective == before.Effective && equality.Semantic.DeepEqual(d.Status.Raise, before.Raise) &&
		equality.Semantic.DeepEqual(d.Status.Lapse, before.Lapse)
}

// describeRequest describes the request to the primary.
func (d Decision) describeRequest() string {
	if d.Settings.LetGo {
		return "release blocked commits"
	}
	return "wait for " + api.Acknowledgements(d.Settings.WaitFor)
}

func (r *Reconciler) reportRequest(ctx context.Context, c *api.Cluster, d Decision) {
	log := ctrl.LoggerFrom(ctx).WithValues("primary", d.Primary, "waitFor", d.Settings.WaitFor)
	if !d.Settings.LetGo {
		log.Info("requested a new acknowledgement count on the primary")
		return
	}
	log.Info("requested that the primary release blocked commits, which prevent cloning", "cloning", d.Cloning)
	r.Events.Eventf(c, nil, corev1.EventTypeWarning, api.EventCommitsLetGo, "LetCommitsGo",
		"Disconnecting clients of %s to release commits that are waiting for a semi-sync acknowledgement, because they "+
			"block the clone of %s. The commits are kept, but no client was told that they succeeded",
		d.Primary, strings.Join(d.Cloning, ", "))
}
