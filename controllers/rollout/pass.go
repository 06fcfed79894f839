package rollout

import (
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// pass is one decision under construction.
type pass struct {
	view
	// r is the status as decided so far.
	r *api.RolloutStatus
	d Decision
}

func newPass(in Input) *pass {
	p := &pass{view: newView(in), r: in.Cluster.Status.Rollout.DeepCopy()}
	if p.r == nil {
		p.r = &api.RolloutStatus{State: api.RolloutComplete}
	}
	return p
}

// want is the revision that an instance is built from, by the status as decided so far.
func (p *pass) want(name string) string {
	listed := p.r.Target == p.target && slices.Contains(p.r.Instances, name)
	if listed || p.stableIsTarget() {
		return p.target // the same, without decoding and hashing the inputs
	}
	return p.decided().ForInstance(name).Revision()
}

// stableIsTarget reports whether every instance is built from the stable inputs, and those are the present spec's.
func (p *pass) stableIsTarget() bool {
	return len(p.r.Instances)+len(p.r.Superseded) == 0 && p.r.Stable == p.Cluster.RevisionInputs()
}

// decided is the Cluster with the status as decided so far. It must not be changed.
func (p *pass) decided() *api.Cluster {
	c := *p.Cluster
	c.Status.Rollout = p.r
	return &c
}

// pending lists the instances that still need a step.
func (p *pass) pending() []*Instance {
	return slices.DeleteFunc(slices.Clone(p.members), func(i *Instance) bool {
		return (i.Pod == nil || i.Revision == p.target) && p.want(i.Name) == p.target && !p.superseded(i.Name)
	})
}

// verdict judges the change of image. It is empty if no server changes its version.
func (p *pass) verdict() UpgradeVerdict {
	in := UpgradeInput{
		Cluster: p.Cluster, Version: p.r.Version, StableVersion: p.r.StableVersion, Backups: p.Backups, Rehearsal: p.Rehearsal,
		Reports: map[string]*protocol.Report{},
	}
	if p.r.StartedAt != nil {
		in.FirstSeen = p.r.StartedAt.Time
	}
	for _, i := range p.members {
		if i.Report != nil {
			in.Reports[i.Name] = i.Report
		}
	}
	return CheckUpgrade(in)
}

func (p *pass) unlist(is func(name string) bool) {
	p.r.Instances, p.r.Unproven = slices.DeleteFunc(p.r.Instances, is), slices.DeleteFunc(p.r.Unproven, is)
}

func (p *pass) dropSuperseded(is func(name string) bool) {
	for n := range p.r.Superseded {
		p.r.Superseded[n].Instances = slices.DeleteFunc(p.r.Superseded[n].Instances, is)
	}
	p.r.Superseded = slices.DeleteFunc(p.r.Superseded, func(s api.SupersededRevision) bool { return len(s.Instances) == 0 })
}

func named(name string) func(string) bool { return func(other string) bool { return other == name } }

// annotate also changes the copy of the instance, so that the rest of the pass sees the new revision.
func (p *pass) annotate(i *Instance, revision string) {
	p.d.Annotate = append(p.d.Annotate, Annotation{Instance: i.Name, PodUID: i.Pod.UID, From: i.Revision, To: revision})
	i.Revision = revision
}

// set records the state. The message must not change while nothing happens, since each change is a write.
func (p *pass) set(state api.RolloutState, reason, format string, args ...any) {
	p.r.State, p.r.Reason, p.r.Message = state, reason, fmt.Sprintf(format, args...)
}

func (p *pass) wait(reason, format string, args ...any) {
	p.set(api.RolloutProgressing, reason, format, args...)
}

// announce emits the state's message as an event if the stored status has another state or reason.
func (p *pass) announce(event string, warning bool) {
	if old := p.Cluster.Status.Rollout; old == nil || old.State != p.r.State || old.Reason != p.r.Reason || old.Target != p.r.Target {
		p.d.Events = append(p.d.Events, Event{Warning: warning, Reason: event, Message: p.r.Message})
	}
}

func (p *pass) event(reason, format string, args ...any) {
	p.d.Events = append(p.d.Events, Event{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

func (p *pass) recheck(after time.Duration) {
	if p.d.Recheck == 0 || after < p.d.Recheck {
		p.d.Recheck = after
	}
}

// elapsed reports whether a timeout has passed since a time, and otherwise schedules the next decision.
func (p *pass) elapsed(since time.Time, timeout time.Duration) bool {
	left := timeout - p.Now.Sub(since)
	if left > 0 {
		p.recheck(left)
	}
	return left <= 0
}
