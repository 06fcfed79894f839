package declared

import (
	"context"
	"errors"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/grantsql"
)

// InitDB is the owner and the database of spec.bootstrap.initdb. Both are unknown, and so empty, after a recovery.
type InitDB struct{ Owner, Database string }

const (
	// specEvery is how often followPartialRevokes checks the role and the spec. That needs no query.
	specEvery = 250 * time.Millisecond
	// variableEvery is how often it reads the server's variable, which a user may set by hand.
	variableEvery = 2 * time.Second
)

// followPartialRevokes keeps grants on schemas working when partial_revokes changes, until ctx ends. With it, the server
// takes shop\_prod for a name with a backslash. Without it, shop_prod also matches shopXprod.
func (a *Applier) followPartialRevokes(ctx context.Context) {
	type state struct {
		generation      int64
		wanted, literal bool
		// schemas is set while partial_revokes changes.
		schemas string
	}
	var seen, done state
	var due time.Time
	for ; ctx.Err() == nil; clock.Tick(ctx, specEvery) {
		generation, primary := a.o.Primary()
		if !primary {
			continue
		}
		wanted := a.o.WantsPartialRevokes()
		if generation == seen.generation && wanted == seen.wanted && time.Now().Before(due) {
			continue
		}
		server, err := a.readSettings(ctx)
		if seen = (state{generation, wanted, server.Literal(), strings.Join(server.Schemas, "\x00")}); err == nil && seen != done {
			if err = a.respell(ctx, generation, a.o.InitDB()); err == nil {
				done = seen
			}
		}
		due = time.Now().Add(variableEvery)
		if err != nil && !errors.Is(err, ErrBusy) {
			a.o.Log.Error(err, "adapting grants to partial_revokes")
			due = time.Now().Add(retryAfter)
		}
	}
}

// respell gives the grants that the operator made the spelling that the server needs.
func (a *Applier) respell(ctx context.Context, generation int64, initdb InitDB) error {
	server, err := a.readServer(ctx)
	if err != nil {
		return err
	}
	rows, err := a.rows(ctx, "the grants on schemas", a.d.ReadSchemaGrants)
	for _, row := range rows {
		n, from, marked := grantsql.Name{User: row[0], Host: row[1]}, row[2], row[3] != ""
		to, needed := server.Respelled(from)
		if !needed || !marked && !initdb.includes(n, from, !strings.Contains(to, `\`)) {
			continue
		}
		changes, failed := a.converge(ctx, generation, func(ctx context.Context) (any, []plan.Step, error) {
			shown, err := a.readGrants(ctx, n)
			return shown, server.MoveGrants(n, shown, from, to), err
		})
		err = errors.Join(err, a.logged(n, changes, failed))
	}
	return err
}

// includes reports whether to respell a grant of an account that nothing declares. A move to the literal spelling
// restores access, so it covers every grant of the owner, and after a recovery every account that may be the owner. A
// move back takes access away, so it covers only the grant that initdb made.
func (s InitDB) includes(n grantsql.Name, schema string, literal bool) bool {
	if n.Host != api.AnyHost {
		return false
	}
	if literal {
		return s.Owner == "" || s.Owner == n.User
	}
	return s.Owner == n.User && strings.EqualFold(s.Database, schema)
}
