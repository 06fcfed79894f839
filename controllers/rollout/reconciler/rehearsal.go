package reconciler

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/internal/protocol/ask"
	"cnmsql.co/operator/internal/rehearsal"
	"cnmsql.co/operator/internal/rehearsal/launch"
)

const (
	// rehearsalRetry is the age at which a Pod that has failed or not started is replaced.
	rehearsalRetry = 5 * time.Minute
	// freshFor is how long a reading lets an upgrade begin. The commit after a slow one may conflict, and need another pass.
	freshFor = 2 * time.Second
)

// Definitions has an instance read its definitions.
type Definitions func(ctx context.Context, cluster types.NamespacedName, instance string, report func(rehearsal.Progress)) (rehearsal.Definitions, error)

// reading is the last attempt to read a primary's definitions.
type reading struct {
	summary rehearsal.Summary
	// trouble is why the attempt, or the start of its Pod, failed.
	trouble string
	// ended is when it ended, and next when a blocked rollout repeats it.
	ended, next time.Time
	// pending is set, and nothing else, while the attempt lasts.
	pending *fetch
}

// mayRehearse reports whether a status allows a rehearsal Pod. The Pod outlasts its run, because it records the result.
func mayRehearse(s *api.RolloutStatus) bool { return s.Open() && s.Version != "" }

// observeRehearsal sets in.Rehearsal and in.Unreadable, and returns the rehearsal Pod if there is one. The Pod is not cached.
func (r *reconciler) observeRehearsal(ctx context.Context, in *rollout.Input) (*corev1.Pod, error) {
	c, pod := in.Cluster, &corev1.Pod{}
	if !mayRehearse(c.Status.Rollout) {
		r.readings.Delete(client.ObjectKeyFromObject(c))
		return nil, nil
	}
	in.Unreadable = recordedUnreadable(c)
	switch err := r.live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: rollout.RehearsalPodName(c)}, pod); {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("reading the rehearsal Pod: %w", err)
	case !metav1.IsControlledBy(pod, c):
		in.Rehearsal.Trouble = "a Pod of that name does not belong to this Cluster: delete or rename it"
		return nil, nil
	case triesSpec(pod, c):
		trouble, _ := facts.PodTrouble(pod, in.Now)
		in.Rehearsal = launch.Read(pod, trouble)
	}
	return pod, nil
}

func triesSpec(pod *corev1.Pod, c *api.Cluster) bool {
	return pod.DeletionTimestamp == nil && pod.Annotations[api.AnnotationRevision] == c.Revision()
}

// rehearse starts, confirms or removes the rehearsal for a decision, and returns the decision that follows.
func (r *reconciler) rehearse(ctx context.Context, in rollout.Input, d rollout.Decision, pod *corev1.Pod) (_ rollout.Decision, err error) {
	c, result := in.Cluster, in.Rehearsal.Result
	switch {
	case pod != nil && (!mayRehearse(d.Status) || !triesSpec(pod, c)):
		// Before the commit, after which no pass may look for the Pod.
		return d, r.deleteTrial(ctx, pod)
	case !d.Rehearse || !mayRehearse(c.Status.Rollout) || pod == nil && in.Rehearsal.Trouble != "":
		return d, nil
	case pod == nil:
		in.Rehearsal, err = r.startRehearsal(ctx, c)
	case result == nil || result.Error != "":
		if stuck := result != nil || pod.Status.Phase == corev1.PodPending; stuck && in.Now.Sub(pod.CreationTimestamp.Time) > rehearsalRetry {
			err = r.deleteTrial(ctx, pod)
		}
	case d.StartsStep || len(result.Problems) > 0:
		switch now := r.currentReading(ctx, c, d.StartsStep); {
		case now.pending != nil && !d.StartsStep: // the problems stay in the status
		case now.pending != nil || now.trouble != "":
			in.Rehearsal = now.state()
		case !result.Holds(in.Rehearsal.Of, now.summary):
			in.Rehearsal, err = rehearsal.State{}, r.deleteTrial(ctx, pod)
		}
	}
	if d = rollout.Decide(in); in.Rehearsal.Reading != "" {
		d.Recheck = freshFor
	}
	return d, err
}

// state returns the state of a rehearsal that has no result for this reading.
func (r reading) state() rehearsal.State {
	if r.pending != nil {
		return r.pending.state()
	}
	return rehearsal.State{Trouble: r.trouble}
}

func (r *reconciler) startRehearsal(ctx context.Context, c *api.Cluster) (rehearsal.State, error) {
	key := client.ObjectKeyFromObject(c)
	if last, _ := r.readings.Get(key); last.trouble != "" && r.now().Before(last.next) {
		return last.state(), nil
	}
	definitions, now := r.readDefinitions(ctx, c)
	if now.pending != nil || now.trouble != "" {
		return now.state(), nil
	}
	if err := r.confirm(ctx, c, func(live *api.Cluster) bool { return mayRehearse(live.Status.Rollout) }); err != nil {
		return rehearsal.State{}, err
	}
	trial := func(size corev1.ResourceRequirements) *corev1.Pod { return objects.TrialPod(c, r.objects, size) }
	if _, err := launch.Start(ctx, client.WithFieldOwner(r.client, Manager), c, trial, rollout.RehearsalPodName(c), definitions); err != nil {
		now.trouble = err.Error()
		r.readings.Put(key, now)
	}
	return now.state(), nil
}

// currentReading repeats the last one if that is due, or if a fresh one is needed.
func (r *reconciler) currentReading(ctx context.Context, c *api.Cluster, fresh bool) reading {
	last, _ := r.readings.Get(client.ObjectKeyFromObject(c))
	if now := r.now(); !now.Before(last.next) || fresh && last.trouble == "" && now.Sub(last.ended) > freshFor {
		_, last = r.readDefinitions(ctx, c)
	}
	return last
}

// readDefinitions starts or continues a reading. It returns no definitions while that is pending.
func (r *reconciler) readDefinitions(ctx context.Context, c *api.Cluster) (rehearsal.Definitions, reading) {
	// A blocked rollout keeps one session of the primary busy for a tenth of the time, unless a fix would then wait for hours.
	const idleFactor, longestIdle = 10, 30 * time.Minute
	key, primary := client.ObjectKeyFromObject(c), c.Status.CurrentPrimary
	last, _ := r.readings.Get(key)
	f := last.pending
	if !f.renew(primary) {
		f = r.startFetch(ctx, key, primary)
	}
	if !f.finished() {
		r.readings.Put(key, reading{pending: f})
		return rehearsal.Definitions{}, reading{pending: f}
	}
	now := reading{summary: f.definitions.Summary, ended: r.now()}
	now.next = now.ended.Add(min(max(openRecheck, idleFactor*now.ended.Sub(f.began)), longestIdle))
	switch {
	case errors.Is(f.err, launch.ErrTooLarge), errors.Is(f.err, launch.ErrReading), errors.Is(f.err, rehearsal.ErrStalled):
		now.trouble = f.activity() + f.err.Error()
	case f.err != nil:
		now.trouble = f.activity() + ask.Cause(f.err)
	}
	r.readings.Put(key, now)
	return f.definitions, now
}
