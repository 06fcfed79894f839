package replicacluster

import (
	"context"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// Promotion is what a read of the source needs to know of the Cluster.
type Promotion struct {
	ClusterUID string
	// Attempt is empty unless a promotion is in progress. Following is true in the state of that name.
	Attempt             api.ReplicaAttempt
	Following, Handover bool
	Confirmed           source.Confirmed
}

// Passwords are the source's present and former passwords; see AccessStore.
type Passwords interface {
	Alternatives() []protocol.SourceAccess
	Use(protocol.SourceAccess)
	UseLatest()
}

// readForCutover reads the source with everything that a promotion depends on.
func (c *Connection) readForCutover(ctx context.Context, a protocol.SourceAccess) (protocol.SourceState, error) {
	var p Promotion
	if c.o.Promotion != nil {
		p = c.o.Promotion()
	}
	state, err := c.cutover.Read(ctx, c.pool, source.Reader{
		Dialect: c.sql.d, Self: c.self(), Confirmed: p.Confirmed, Now: c.o.Clock.Now(), Prepared: c.prepared,
	})
	switch {
	case c.o.Passwords == nil:
	case err == nil && !state.ReadOnly:
		c.o.Passwords.UseLatest()
	case err != nil && source.Problem(a, err).Reason == api.ReasonSourceAccessDenied:
		c.findPassword(ctx, p)
	}
	if c.o.Claim == nil {
		return state, err
	}
	if p.Following {
		c.o.Claim.Release()
	}
	if state.HandsOver {
		// The role loop may know of a promotion before p does.
		if state.Obstacle = unclaimed(); p.Attempt != "" {
			state.Obstacle = c.o.Claim.Keep(ctx, a, p.ClusterUID, p.Attempt)
		}
	}
	return state, err
}

// findPassword follows a rejected login. A read-only Cluster cannot apply a new password, so a handover goes on with the
// one that still works.
func (c *Connection) findPassword(ctx context.Context, p Promotion) {
	if p.Handover || p.Attempt != "" {
		for _, a := range c.o.Passwords.Alternatives() {
			db, err := source.Open(a)
			if err != nil {
				continue
			}
			state, err := source.Read(ctx, db, c.sql.d, c.self())
			if _ = db.Close(); err == nil && state.Managed && state.ReadOnly {
				c.o.Passwords.Use(a)
				return
			}
		}
	}
	c.o.Passwords.UseLatest()
}

// prepared implements source.Reader.Prepared.
func (c *Connection) prepared(ctx context.Context, set gtid.Set) (n int, known bool) {
	if done, _ := c.executed(ctx, set); !done {
		return 0, false
	}
	rows, err := mysql.NamedRows(ctx, c.o.Server, c.sql.d.Accounts.PreparedXA)
	return len(rows), err == nil
}
