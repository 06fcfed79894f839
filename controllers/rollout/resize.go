package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/serverconfig"
	"cnmsql.co/operator/internal/protocol"
)

// How long each part of a resize may take before the instance gets a new Pod instead.
const (
	// infeasibleTimeout lets the kubelet withdraw its answer to an earlier resize.
	infeasibleTimeout = 10 * time.Second
	// kubeletTimeout covers one of the kubelet's periodic retries.
	kubeletTimeout = 2 * time.Minute
	// serverTimeout exceeds the manager's own limit for the buffer pool, so that its error is the one reported.
	serverTimeout = 15 * time.Minute
)

// resizer is the part of a pass that changes CPU and memory in place.
type resizer struct{ *pass }

// needsNewPod reports whether an instance is known to need a restart before its step begins.
func (p *pass) needsNewPod(i *Instance) bool {
	r := resizer{p}
	return !api.SamePod(i.Revision, p.target) && (!r.mayResize(i, p.Cluster) || r.resizeObstacle(i, p.Cluster) != nil)
}

// mayResize reports whether a Pod differs from a spec only in CPU and memory, and has not fallen back to a restart.
func (p resizer) mayResize(i *Instance, to *api.Cluster) bool {
	if i.Pod == nil || i.Size == nil || p.fallbackOf(i.Name) != nil {
		return false
	}
	shape := i.Size.Shape
	if shape == "" {
		if stable, ok := p.Cluster.WithInputs(p.r.Stable); ok && api.SamePod(i.Revision, stable.Revision()) {
			shape = objects.ShapeOf(stable)
		}
	}
	return shape.Resembles(objects.ShapeOf(to))
}

// resizeObstacle is why a resize is not worth trying; nil if it is.
func (p resizer) resizeObstacle(i *Instance, to *api.Cluster) *Obstacle {
	switch {
	case i.Size.Shape == "":
		return &Obstacle{api.ReasonResizeUnsupported, "its Pod lacks the annotation " + api.AnnotationShape}
	case i.failing() || p.outOfService(i) || i.outsideGroup():
		return &Obstacle{api.ReasonInstancesNotReady, "it is not serving"}
	}
	if why := i.Size.Unsupported(to); why != "" {
		return &Obstacle{api.ReasonResizeUnsupported, why}
	}
	return nil
}

// heldUpBy reports whether a replica needs a new Pod for a resize only because it is out of service. It goes first, so
// the serving instances would wait for a maintenance window with it.
func (p resizer) heldUpBy(i *Instance) bool {
	return p.outOfService(i) && !p.isPrimary(i) && !i.Ready() && !api.SamePod(i.Revision, p.target) &&
		i.Size != nil && i.Size.Unsupported(p.Cluster) == ""
}

// onlyShrinks reports whether the change lowers an instance's memory limit, and affects nothing but resources.
func (p resizer) onlyShrinks(i *Instance) bool {
	if i.Size == nil || !i.Size.Shrinks(objects.Size(p.Cluster)) {
		return false
	}
	stable, ok := p.Cluster.WithInputs(p.r.Stable)
	if !ok {
		return false
	}
	stable.Spec.Resources = p.Cluster.Spec.Resources
	return stable.Revision() == p.target
}

// resize brings the step's instance to the CPU and memory of a spec. The memory limit never falls below what the server
// is sized for: the Pod grows before the server, and shrinks after it.
func (p resizer) resize(i *Instance, to *api.Cluster) stage {
	if o := p.resizeObstacle(i, to); o != nil {
		return p.fallBack(i, *o)
	}
	if p.ResizeRefused != "" {
		return p.fallBack(i, Obstacle{api.ReasonResizeRejected, "the API server rejects the resize: " + p.ResizeRefused})
	}
	size, revision := objects.Size(to), to.Revision()
	if !i.Size.AsksFor(size) {
		p.d.Resize = &Resize{Instance: i.Name, PodUID: i.Pod.UID, Size: size, Try: true}
	}
	answer := i.resizeAnswer(p.r.Step)
	sized := answer.Outcome == protocol.ReloadApplied && i.Running()
	switch {
	case i.Revision != api.RevisionResizing:
		// Nothing changes until the annotation has been read back.
		p.annotate(i, api.RevisionResizing)
		return applying
	case !sized && (i.Size.Has(size) || i.Size.Shrinks(size)):
		return p.resizeServer(i, revision, answer)
	case !i.Size.Has(size):
		return p.resizePod(i, size)
	}
	// The timeout of a reload applies from here.
	p.r.Step.StartedAt = p.now()
	p.annotate(i, revision)
	return resizingServer
}

// resizeAnswer is the manager's outcome for the step's request; zero if there is none.
func (i *Instance) resizeAnswer(s *api.RolloutStep) protocol.Reload {
	if s.Resize != nil {
		if r := i.reload(s.Resize.Revision); r != nil && r.Resize == s.Resize.ID {
			return *r
		}
	}
	return protocol.Reload{}
}

func (p resizer) resizeServer(i *Instance, revision string, answer protocol.Reload) stage {
	s := p.r.Step
	if s.Resize == nil {
		s.Resize = &api.ResizeRequest{ID: fmt.Sprintf("%d-%d", p.Cluster.Generation, s.StartedAt.Unix()), Revision: revision}
	}
	if answer.Outcome == protocol.ReloadNeedsRestart || p.elapsed(s.StartedAt.Time, serverTimeout) {
		return p.fallBack(i, Obstacle{api.ReasonResizeNeedsRestart, cmp.Or(answer.Error, "its manager did not resize the server within "+serverTimeout.String())})
	}
	return resizingServer
}

func (p resizer) resizePod(i *Instance, size corev1.ResourceRequirements) stage {
	s, timeout := p.r.Step, kubeletTimeout
	if i.Size.Infeasible {
		timeout = infeasibleTimeout
	}
	if !i.Size.AsksFor(size) {
		p.d.Resize.Apply, s.StartedAt = true, p.now()
	}
	if p.elapsed(s.StartedAt.Time, timeout) {
		return p.fallBack(i, Obstacle{api.ReasonResizeNotApplied, "the kubelet did not resize the Pod: " + cmp.Or(i.Size.Unfinished, "it does not report the new resources")})
	}
	return resizingPod
}

// fallBack gives up the resize of the step's instance. It withdraws a resize that the kubelet has not applied, which would
// count against the node and the quota.
func (p resizer) fallBack(i *Instance, o Obstacle) stage {
	p.recordFallback(i, o)
	p.r.Step.Resize, p.d.Resize = nil, nil
	if !i.Size.AsksFor(i.Size.Actual) {
		p.d.Resize = &Resize{Instance: i.Name, PodUID: i.Pod.UID, Size: i.Size.Actual, Apply: true}
	}
	return notResized
}

// checkAgain ends a step whose resize has failed. The checks that precede a new Pod have not covered its instance, so it
// must not be built from the target yet.
func (p resizer) checkAgain(i *Instance) {
	p.r.Step, p.r.Checked = nil, false
	p.unlist(named(i.Name))
	p.set(api.RolloutChecking, api.ReasonRollingOut, "checking whether the Pod of %s can be replaced", i.Name)
	p.recheck(poll)
}

// recordKnownFallbacks explains the restarts that a change of CPU or memory is known to need. An instance that is not
// serving may recover before its turn.
func (p resizer) recordKnownFallbacks(pending []*Instance) {
	for _, i := range pending {
		if api.SamePod(i.Revision, p.target) || !p.mayResize(i, p.Cluster) {
			continue
		}
		if o := p.resizeObstacle(i, p.Cluster); o != nil && o.Reason != api.ReasonInstancesNotReady {
			p.recordFallback(i, *o)
		}
	}
}

// retryRejected gives rejected resizes another try when the API server stops rejecting new Pods. The cause, such as a
// quota, was probably the same.
func (p resizer) retryRejected() {
	if p.r.State == api.RolloutBlocked && p.r.Reason == api.ReasonPodRefused {
		p.r.NotResized = slices.DeleteFunc(p.r.NotResized, func(f api.ResizeFallback) bool { return f.Reason == api.ReasonResizeRejected })
	}
}

// reloadTime is how long a manager may take to apply changed parameters, given its answer so far.
func (p resizer) reloadTime(answer *protocol.Reload) time.Duration {
	pool := func(c *api.Cluster) uint64 {
		return serverconfig.Input(c).Memory().Pool
	}
	if stable, ok := p.Cluster.WithInputs(p.r.Stable); ok && answer != nil && answer.Outcome == protocol.ReloadPending && pool(stable) != pool(p.Cluster) {
		return serverTimeout
	}
	return reloadTimeout
}

func (p resizer) recordFallback(i *Instance, o Obstacle) {
	message := i.Name + " cannot be resized in place: " + o.Message
	p.r.NotResized = append(p.r.NotResized, api.ResizeFallback{Instance: i.Name, Reason: o.Reason, Message: message})
	p.event(api.EventResizeFallback, "%s; it needs a new Pod", message)
}

func (p resizer) fallbackOf(name string) *api.ResizeFallback {
	if at := slices.IndexFunc(p.r.NotResized, func(f api.ResizeFallback) bool { return f.Instance == name }); at >= 0 {
		return &p.r.NotResized[at]
	}
	return nil
}
