package plan

import (
	"fmt"

	"cnmsql.co/operator/controllers/volumes/claims"
)

// KeptClaims returns the deleted PVCs that would be destroyed with an instance's Pod. Those of a re-clone do not count.
func (p *Plan) KeptClaims(instance string) []string {
	names := claims.KeptByPod(p.Instance(instance))
	if len(names) == 0 || p.Discarding(instance) {
		return nil
	}
	return names
}

// AllKeptClaims returns the KeptClaims of every instance.
func (p *Plan) AllKeptClaims() (names []string) {
	for n := range p.Snapshot.Instances {
		names = append(names, p.KeptClaims(p.Snapshot.Instances[n].Name)...)
	}
	return names
}

// suggestFencing names the other way to stop a server whose Pod is kept, if a change of primary may wait for that.
func (p *Plan) suggestFencing(instance string) {
	leads := p.Snapshot.Lease.HeldBy(instance) || p.Judge.Traits().Quorum && instance == p.Status.CurrentPrimary
	if leads && p.Instance(instance).Pod.Running && len(p.Status.InstanceNames) > 1 && !p.Hibernated() {
		p.AddWait(fmt.Sprintf("the Pod %[2]s is kept for its PVC; to let another instance take over, run kubectl cnmsql fence on %[1]s %[2]s", p.Cluster.Name, instance))
	}
}
