package replication

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/role"
)

// claimTries is how many times a claim is attempted when it conflicts with other writes of the Cluster.
const claimTries = 4

// withPeerQuery runs a step and queries the peers' GTID sets in parallel, because the next decision needs them and
// clients are waiting. If the step fails, it does not wait for the responses.
func (l *Loop) withPeerQuery(ctx context.Context, m *moment, step func() error) error {
	if p := m.facts.Peers; p != nil && p.SinceLease {
		return step()
	}
	asked, answers := l.o.Clock.Now(), make(chan *role.Peers, 1)
	go func() { answers <- l.ask(ctx, m) }()
	if err := step(); err != nil {
		return err
	}
	l.asked, l.peers = asked, <-answers
	return nil
}

// stopReceiver stops the replication receiver. In a failover it queries the peers in parallel: both must precede the
// claim, and a lost node delays both.
func (l *Loop) stopReceiver(ctx context.Context, m *moment) error {
	stop := func() error { return l.o.Server.StopReplicaIO(ctx) }
	if t := m.intent.Transition; t == nil || t.To != l.o.Name || t.Kind != role.Failover || !m.facts.Lease.Mine {
		return stop()
	}
	return l.withPeerQuery(ctx, m, stop)
}

// claim records this instance as the primary in the Cluster's status, conditional on the version that it has just read.
// A conflicting write that does not affect the role is retried without a new decision. If the outcome is unknown, the
// next decision uses the stored Cluster.
func (l *Loop) claim(ctx context.Context, m *moment, d role.Decision) error {
	var err error
	for range claimTries {
		var cluster *api.Cluster
		if cluster, err = l.o.Watcher.Live(ctx); err != nil {
			return fmt.Errorf("recording the promotion: %w", err)
		}
		if why := role.Claimable(l.o.Name, m.intent, intentOf(cluster, l.o.Name), d, l.o.Keeper.Remaining()); why != "" {
			return fmt.Errorf("%w: %s", errStale, why)
		}
		if err = l.writeClaim(ctx, cluster.DeepCopy(), m, d); !apierrors.IsConflict(err) {
			break
		}
	}
	switch {
	case err == nil:
		return nil
	case apierrors.IsConflict(err):
		return fmt.Errorf("%w: %w", errStale, err)
	}
	// Reread the Cluster to learn whether the claim was stored.
	_, _ = l.o.Watcher.Live(ctx)
	return fmt.Errorf("recording the promotion: %w", err)
}

func (l *Loop) writeClaim(ctx context.Context, cluster *api.Cluster, m *moment, d role.Decision) error {
	s := &cluster.Status
	s.CurrentPrimary = l.o.Name
	s.CurrentPrimaryTimestamp = new(metav1.NowMicro())
	s.CurrentPrimaryGeneration = m.intent.Transition.Generation
	s.PromotionGTIDExecuted = d.Step.Executed.String()
	s.CurrentPrimaryServerUUID = m.facts.MySQL.ServerUUID
	ctx, cancel := context.WithTimeout(ctx, kube.CallTimeout)
	defer cancel()
	asked := l.o.Clock.Now()
	stored, err := l.o.API.WritePromotion(ctx, cluster)
	if err == nil {
		l.o.Watcher.Accept(stored, asked)
	}
	return err
}
