package replication

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/dump/unlogged"
	"cnmsql.co/operator/internal/protocol"
)

func (o *Options) newDonorChooser() *donorChooser {
	return &donorChooser{
		Instance: o.Instance, Cluster: o.Cluster, Peers: o.Control.Peers, Log: o.Log.WithName("donor"),
		Compare: func(ctx context.Context, primary, replica string) error {
			return unlogged.Compare(ctx, o.Control.Peers.Catalog, primary, replica)
		},
	}
}

// Donor returns an eligible replica, or else the primary. The history is recorded first, so that it names no transaction
// that the copy lacks.
func (a *Async) Donor(ctx context.Context) (string, error) {
	for {
		c, err := kube.Await(ctx, a.Cluster, a.OtherPrimary)
		if err != nil {
			return "", fmt.Errorf("waiting for a primary to clone: %w", err)
		}
		if err := a.tracked.history.BeforeClone(ctx); err != nil {
			return "", fmt.Errorf("recording the primary's history: %w", err)
		}
		switch replica := a.donors.Replica(ctx); {
		case a.Cluster().Status.CurrentPrimaryGeneration != c.Status.CurrentPrimaryGeneration:
			// The primary was replaced while the replicas were checked.
		case replica != "":
			return replica, nil
		default:
			return c.Status.CurrentPrimary, nil
		}
	}
}

// AcceptCopy implements Mode. A clone of a replica has its donor's channel, which names relay logs that were not copied.
func (a *Async) AcceptCopy(ctx context.Context, retry func(step func() error) error) error {
	if !a.donors.FromReplica() {
		return nil
	}
	var copied *protocol.MySQL
	err := retry(func() (err error) {
		if copied, err = a.Server.SQL.Read(ctx); err != nil || copied.Replication == nil {
			return err
		}
		return a.Server.SQL.ResetReplicaAll(ctx)
	})
	if err != nil {
		return fmt.Errorf("removing the donor's replication channel: %w", err)
	}
	return a.donors.Accept(ctx, copied)
}

// AcceptCopy accepts any copy, because the group compares a member's transactions when it joins.
func (*group) AcceptCopy(context.Context, func(step func() error) error) error { return nil }
