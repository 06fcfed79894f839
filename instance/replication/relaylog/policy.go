package relaylog

import (
	"context"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// policyInterval is how often the last read is compared with the policy.
	policyInterval = 250 * time.Millisecond
	// policyTimeout bounds a change, and so how long the role's next step waits for it.
	policyTimeout = 2 * time.Second
)

// Policy is how a Cluster wants relay logs flushed.
type Policy struct {
	SemiSync bool
	// EveryEvent is true if semi-sync needs sync_relay_log=1. The role loop sets that.
	EveryEvent bool
	// Background is true if the Guard is to set sync_relay_log=0. my.cnf keeps 1, so a server starts with the safe value.
	Background bool
}

// PolicyOf reads the spec. A sync_relay_log parameter wins over relayLogFlush.
func PolicyOf(c *api.Cluster) Policy {
	m := &c.Spec.MySQL
	background := m.SemiSync != nil && m.SemiSync.RelayLogFlush == api.FlushBackground
	return Policy{
		SemiSync:   c.SemiSyncEnabled(),
		EveryEvent: mycnf.FlushesEveryEvent(m.Parameters, m.AdditionalConfigFiles, !background),
		Background: background && c.SemiSyncEnabled() && !mycnf.Sets(m.Parameters, m.AdditionalConfigFiles, "sync_relay_log"),
	}
}

// followPolicy keeps the mark and sync_relay_log in line with the policy. It does no I/O while they are.
func (g *Guard) followPolicy(ctx context.Context) error {
	m := g.last.Load()
	p, known := g.o.Policy()
	if m == nil || !known {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, policyTimeout)
	defer cancel()
	if role.NeedsRelayLogMark(m, p.Background) != (g.record.mark() == g.o.Cache) {
		if err := g.inTurn(ctx, func(m *protocol.MySQL) error { return g.updateMark(m, p) }); err != nil {
			return err
		}
	}
	// A removed parameter leaves its value behind, and a reload without semi-sync sets the server's default.
	if !p.Background || m.SemiSync.RelayLogNeverSynced {
		return nil
	}
	// mysqld can deadlock if SET GLOBAL meets START REPLICA.
	resume, err := g.o.PauseRole(ctx)
	if err != nil {
		return err
	}
	defer resume()
	return g.inTurn(ctx, func(m *protocol.MySQL) error {
		if now, running := g.o.Policy(); now != p || !running {
			return nil
		}
		if err := g.updateMark(m, p); err != nil {
			return err
		}
		if err := g.Execute(ctx, flavor.SetGlobal("sync_relay_log", "0")); err != nil {
			return fmt.Errorf("setting sync_relay_log: %w", err)
		}
		_, err := g.readRunning(ctx)
		return err
	})
}

// inTurn calls do with fresh facts, while no step runs.
func (g *Guard) inTurn(ctx context.Context, do func(*protocol.MySQL) error) error {
	if err := g.turn.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("waiting for the running replication step: %w", err)
	}
	defer g.turn.Release(1)
	m, err := g.readRunning(ctx)
	if err != nil {
		return err
	}
	return do(m)
}

// updateMark needs facts that were read during the caller's turn.
func (g *Guard) updateMark(m *protocol.MySQL, p Policy) error {
	if role.NeedsRelayLogMark(m, p.Background) {
		return g.record.setMark(g.o.Cache)
	}
	return g.flushAndUnmark()
}

// BeforeReload marks the volume of a replica whose sync_relay_log may be about to change. The mark stays at least until
// done is called.
func (g *Guard) BeforeReload(ctx context.Context) (done func(), err error) {
	if err := g.turn.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("waiting for the running replication step: %w", err)
	}
	m, err := g.readRunning(ctx)
	if err == nil && m.Replication != nil {
		err = g.record.setMark(g.o.Cache)
	}
	if err != nil {
		g.turn.Release(1)
		return nil, err
	}
	return func() { g.turn.Release(1) }, nil
}
