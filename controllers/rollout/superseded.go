package rollout

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// failedOnEarlierTarget reports whether a replica is down with the target of an earlier, unfinished rollout, and was not
// before it got that. The present target may have the same fault, so the replica must prove it before any other gets it.
func (p *pass) failedOnEarlierTarget(i *Instance) bool {
	return !p.isPrimary(i) && p.downOnEarlierTarget(i)
}

// downOnEarlierTarget is failedOnEarlierTarget for any instance. The method recreate gives the primary an unproven target too.
func (p *pass) downOnEarlierTarget(i *Instance) bool {
	down := i.failing() || p.Cluster.Status.Down(i.Name)
	otherCause := p.outOfService(i) || p.onLostNode(i) || i.repelled() || slices.Contains(p.r.Unproven, i.Name)
	if !down || otherCause || i.Pod == nil || i.Revision == p.target {
		return false
	}
	stable, ok := p.Cluster.WithInputs(p.r.Stable)
	return ok && stable.Revision() != i.Revision && stable.Revision() != p.target
}

// mayRunUnannotated reports whether a listed instance may have the my.cnf of a revision that its Pod's annotation does
// not show. A manager starts its server with the listed revision, whichever one the Pod was created from.
func (i *Instance) mayRunUnannotated(listed string) bool {
	if i.Pod == nil || i.Stopping() || i.Revision == listed {
		return false
	}
	r := i.reload(listed)
	return !i.Running() || r != nil && r.Outcome == protocol.ReloadApplied
}

// withdraw takes the target away from instances, so that they are built from the stable revision again. One that may
// have the target's my.cnf is recorded as superseded, which gives it a step even if the spec is reverted.
func (p *pass) withdraw(is func(name string) bool) {
	unsure := slices.DeleteFunc(slices.Clone(p.r.Instances), func(name string) bool {
		return !is(name) || !p.instance(name).mayRunUnannotated(p.r.Target)
	})
	if len(unsure) > 0 && p.r.Stable != "" {
		p.r.Superseded = append(p.r.Superseded, api.SupersededRevision{Instances: unsure, Inputs: p.r.Stable})
	}
	listed := slices.Clone(p.r.Instances)
	p.unlist(func(name string) bool { return is(name) && slices.Contains(listed, name) })
}

func (p *pass) superseded(name string) bool {
	return slices.ContainsFunc(p.r.Superseded, func(s api.SupersededRevision) bool { return slices.Contains(s.Instances, name) })
}
