package agent

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/role"
)

// claimTries is how often a claim is tried on a Cluster that others write at the same time.
const claimTries = 4

// asking asks the others, while a step is done, what they hold: that has to be known next, and clients wait for it. After a step that failed
// the answers are not waited for.
func (l *Loop) asking(ctx context.Context, m *moment, step func() error) error {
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

// stopReceiver asks the others meanwhile in a failover, where that has to be done before the role is claimed: a machine that is gone
// holds up both.
func (l *Loop) stopReceiver(ctx context.Context, m *moment) error {
	stop := func() error { return l.o.Server.StopReplicaIO(ctx) }
	if t := m.intent.Transition; t == nil || t.To != l.o.Name || t.Kind != role.Failover || !m.facts.Lease.Mine {
		return stop()
	}
	return l.asking(ctx, m, stop)
}

// claim writes this instance into the Cluster as its primary: one conditional update of what was read from
// the API server just before. A write of somebody else in between that changes nothing about the role is no
// reason to decide anew. When the outcome is unknown, the next decision is made from the object.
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
	// Whether it was stored is seen in the object.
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
