package archive

import (
	"context"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/internal/protocol"
)

// followsArchive reports whether the instances need the source's store: from the request for a demotion until the
// promotion is complete.
func (f *facts) followsArchive() bool {
	c := f.cluster
	return c.Spec.FollowsArchive() && (c.Spec.WantsReplica() || c.Status.ReadOnly())
}

// followedFile fills the recovery's file with the store of a replica cluster's source. The request has no generation, so
// no instance recovers from it.
func (p *pass) followedFile(ctx context.Context, f file) file {
	if !p.followsArchive() {
		return f
	}
	source := p.cluster.Spec.ReplicaSource()
	if !source.Store.IsSet() {
		f.err = protocol.Failf(protocol.CauseStoreMisconfigured, "external cluster %s has neither connectionParameters nor a store; add one", source.Name)
		return f
	}
	store, err := p.reach(ctx, "spec.externalClusters["+source.Name+"]", source.Store, f.server)
	if f.err = err; err == nil {
		f.content = protocol.Recovery{Store: store, Cluster: source.Name, Target: protocol.Target{Kind: protocol.TargetLatest}}
		f.served = store.Server != nil
	}
	return f
}

// warnOfFollowedStore reports why the instances do not get the present settings of the source's store.
func (p *pass) warnOfFollowedStore() {
	if !bootstrap.Pending(p.cluster) && p.sourceProblem.blocks() {
		p.warn("source", api.ReasonSourceSecretInvalid, "cannot use the store of the replica cluster's source: %s", p.sourceProblem.message)
	} else {
		delete(p.memory.warned, "source")
	}
}
