package replicacluster

import (
	"context"
	"database/sql"
	"fmt"
	"sync"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// claimLock is held on a demoted source by the one standby that takes over. The source names its successor, but two
// standbys can have the same name.
const claimLock = protocol.HandoverLock + ".claim"

// Claim holds claimLock from the start of a promotion until the source's handover ends. The zero value is ready for use,
// and safe for concurrent use.
type Claim struct {
	mu      sync.Mutex
	pool    *sql.DB
	session *sql.Conn
	// lost is the promotion in which another Cluster held the lock. That Cluster may accept writes, so it makes no difference
	// if the lock becomes free.
	lost api.ReplicaAttempt
}

// Keep takes or renews the claim for a Cluster. It returns nil if the Cluster has it.
func (c *Claim) Keep(ctx context.Context, a protocol.SourceAccess, clusterUID string, attempt api.ReplicaAttempt) *protocol.SourceProblem {
	c.mu.Lock()
	defer c.mu.Unlock()
	if attempt == "" || attempt != c.lost {
		held, err := c.take(ctx, a, clusterUID)
		if held.Bool {
			return nil
		}
		c.disconnect()
		if err != nil {
			return problem(api.ReasonSourceNotChecked, "the promotion cannot claim the source's handover, and retries: %v", err)
		}
		if !held.Valid {
			return unclaimed()
		}
		c.lost = attempt
	}
	return problem(api.ReasonSourceNotDemoted, "another Cluster with the same name has taken over from the source; "+
		"set spec.replica.enabled to true, and give each standby its own spec.replica.self")
}

func unclaimed() *protocol.SourceProblem {
	return problem(api.ReasonSourceNotChecked, "the promotion has not claimed the source's handover yet")
}

// take returns NULL if the outcome is still open. A second lock identifies the holder's Cluster, so that a new primary
// recognizes the session of its predecessor.
func (c *Claim) take(ctx context.Context, a protocol.SourceAccess, clusterUID string) (held sql.NullBool, err error) {
	if c.session == nil {
		if c.pool, err = source.Open(a); err != nil {
			return held, err
		}
		if c.session, err = c.pool.Conn(ctx); err != nil {
			return held, err
		}
		// The claim of a lost node must end.
		if _, err := c.session.ExecContext(ctx, "SET SESSION wait_timeout = 60"); err != nil {
			return held, err
		}
	}
	query := fmt.Sprintf("SELECT CASE WHEN IS_USED_LOCK(%[1]s) IS NULL THEN NULL WHEN IS_USED_LOCK(%[2]s) = IS_USED_LOCK(%[3]s) THEN 1"+
		" WHEN GET_LOCK(%[3]s, 0) THEN GET_LOCK(%[2]s, 0) END", // #nosec G201 -- quoted
		flavor.Quote(protocol.HandoverLock), flavor.Quote(claimLock), flavor.Quote(protocol.SuccessorLock(clusterUID)+".claim"))
	err = c.session.QueryRowContext(ctx, query).Scan(&held)
	return held, err
}

// Release ends the claim, if there is one.
func (c *Claim) Release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disconnect()
}

func (c *Claim) disconnect() {
	if c.session != nil {
		_ = c.session.Close()
	}
	if c.pool != nil {
		_ = c.pool.Close()
	}
	c.session, c.pool = nil, nil
}
