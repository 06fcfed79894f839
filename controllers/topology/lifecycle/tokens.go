package lifecycle

import (
	"fmt"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// A manager whose ServiceAccount was deleted cannot reach the API server until the kubelet renews its token, or it gets
// a new Pod. Its server keeps serving, but cannot become writable.

const tokenCause = "its ServiceAccount was deleted"

func tokenInvalid(i *snapshot.Instance) bool { return i != nil && i.Pod != nil && i.Pod.TokenInvalid }

// restartsForToken reports whether an instance gets a new token by a rolling restart.
func restartsForToken(p *plan.Plan, i *snapshot.Instance) bool {
	return tokenInvalid(i) && p.IsMember(i.Name) && !p.Fenced(i.Name) && !restartStopsWrites(p)
}

// restartStopsWrites reports whether the primary has no token, and is alone or needs every peer to confirm its lease.
func restartStopsWrites(p *plan.Plan) bool {
	return tokenInvalid(p.Primary()) && (!p.Judge.Traits().Quorum || len(p.Status.InstanceNames) == 1)
}

// renewTokens reports the Pods without a valid token. Once the primary is lost, it replaces them without waiting for
// another.
func renewTokens(p *plan.Plan) {
	names := p.Names(func(i *snapshot.Instance) bool { return tokenInvalid(i) && p.IsMember(i.Name) })
	if len(names) == 0 {
		return
	}
	p.AddWait(fmt.Sprintf("the ServiceAccount of %s was deleted, so the API server rejects the Pod's token", strings.Join(names, ", ")))
	if !needsSuccessor(p) {
		if restartStopsWrites(p) {
			p.AddWait("Kubernetes renews it within an hour; to renew it now, with a short outage, run kubectl cnmsql restart " + p.Cluster.Name)
		}
		return
	}
	for _, name := range names {
		if i := p.Instance(name); !i.Stopping() && !p.Disrupted && !p.Fenced(name) && cannotRecreate(p, name) == "" && !neededByPeers(p, name) {
			p.Act(plan.Action{Kind: plan.DeletePod, Instance: name, PodUID: i.Pod.UID, Why: tokenCause,
				Done: plan.OnDone(api.EventInstanceReplaced, "recreating Pod %s: %s", name, tokenCause)})
		}
	}
}

// needsSuccessor reports whether writes resume only once an instance reaches the API server. A slow primary does not count.
func needsSuccessor(p *plan.Plan) bool {
	return p.Pending() != nil || p.Judge.Primary().Failed
}

// neededByPeers reports whether an instance must keep running for its group, or for the commits of a writable primary.
func neededByPeers(p *plan.Plan, name string) bool {
	if p.Judge.Traits().Quorum {
		return name != p.Status.CurrentPrimary || neededForMajority(p, name) != ""
	}
	return name != p.Status.CurrentPrimary && p.PrimaryLeads()
}
