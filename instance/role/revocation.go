package role

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Revocation returns the pending revocation of the current primary; its ID is empty if there is none.
func (i Intent) Revocation() api.Revocation {
	if t := i.pending(); t != nil {
		return t.Revocation
	}
	return api.Revocation{}
}

// changePrimary decides for a running server during a transition. In a revocation, a replica first stops its receiver,
// and confirms only on facts that show it stopped. Nothing in a failover starts the receiver again.
func changePrimary(f Facts, i Intent, t *Transition) (d Decision) {
	revokes := t.Revocation.ID != "" && i.CurrentPrimary != f.Instance
	switch {
	case revokes && f.MySQL.Replication.Receives():
		return do(Replica, StopReceiver, "stopping the receiver so that "+i.CurrentPrimary+" can commit nothing more")
	case t.To == f.Instance:
		d = promote(f, i, t)
	case i.CurrentPrimary == f.Instance:
		d = stepDown(f, t)
	default:
		d = standBy(f, fmt.Sprintf("the primary is changing from %q to %s", t.From, t.successor()))
	}
	if revokes {
		d.Revoked = t.Revocation.ID
	}
	return d
}

// leaseForPromotion is takeLease for the target of a transition. After a revocation it takes over a lease that has not
// expired, but only the version that the election saw. A later renewal would keep the old primary writable for longer
// than the operator checked, so that its semi-sync timeout could expire.
func leaseForPromotion(f Facts, i Intent, t *Transition) (Decision, bool) {
	version := t.Revocation.LeaseVersion
	switch {
	case version == "" || f.Lease.Mine:
	case f.Lease.Version != version && !i.Live:
		return do(Replica, Confirm, "rereading the Lease"), true
	case f.Lease.Version != version:
		return refuse(f, t, "the primary lease has changed since its election"), true
	case f.Lease.PromisedTo == "":
		d := do(Replica, AcquireLease, "taking over the primary lease of "+t.From+", whose replicas no longer acknowledge")
		d.Step.LeaseVersion = version
		return d, true
	}
	return takeLease(f, Replica)
}

// WithoutRevoked removes a revoked primary from the peers that its successor compares itself with. The query would
// wait for its timeout, and the replicas that confirmed the revocation hold every acknowledged commit.
func (i Intent) WithoutRevoked(peers []string) []string {
	if i.Revocation().LeaseVersion == "" {
		return peers
	}
	return slices.DeleteFunc(slices.Clone(peers), func(name string) bool { return name == i.CurrentPrimary })
}
