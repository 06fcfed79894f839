package declared

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"

	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
)

// rows runs a query. what names its result in an error.
func (a *Applier) rows(ctx context.Context, what, query string) ([][]string, error) {
	rows, err := mysql.Rows(ctx, a.o.Server, query)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", what, classify(err))
	}
	return rows, nil
}

// readSettings reads all but the privileges.
func (a *Applier) readSettings(ctx context.Context) (plan.Server, error) {
	server := plan.Server{Dialect: a.d, PartialRevokesWanted: a.d.PartialRevokes && a.o.WantsPartialRevokes()}
	settings, err := a.rows(ctx, "the server's settings", a.d.ReadSettings)
	for _, row := range settings {
		server.PartialRevokes, server.FoldsCase, server.ResolvesNames = row[0] != "0", row[1] != "0", row[2] == "0"
	}
	if err != nil {
		return server, err
	}
	if server.PartialRevokesWanted || !server.PartialRevokes {
		a.specified.Store(server.PartialRevokesWanted)
	}
	if server.PartialRevokesEnding = !server.PartialRevokesWanted && a.specified.Load(); !server.Changing() {
		return server, nil
	}
	schemas, err := a.rows(ctx, "the schemas", "SHOW DATABASES")
	for _, row := range schemas {
		server.Schemas = append(server.Schemas, row[0])
	}
	return server, err
}

func (a *Applier) readServer(ctx context.Context) (plan.Server, error) {
	server, err := a.readSettings(ctx)
	if err != nil {
		return server, err
	}
	privileges, err := a.rows(ctx, "the server's privileges", grantsql.ShowPrivileges)
	for _, row := range privileges {
		if p, known := a.d.Privilege(row[0]); known {
			server.Privileges = append(server.Privileges, p)
		}
	}
	return server, err
}

func (a *Applier) readSchema(ctx context.Context, name string) (plan.Schema, error) {
	rows, err := a.rows(ctx, "the schema", grantsql.ReadSchema(name))
	for _, row := range rows {
		if row[0] == name {
			return plan.Schema{Name: name, CharacterSet: row[1], Collation: row[2]}, nil
		}
	}
	return plan.Schema{}, err
}

// readAccount reads all but the grants. password may be empty.
func (a *Applier) readAccount(ctx context.Context, n grantsql.Name, password string) (have plan.Have, err error) {
	rows, err := a.rows(ctx, "the account", a.d.ReadAccount(n))
	if have.Exists = len(rows) > 0; have.Exists {
		have.Account, err = a.d.ParseAccount(rows[0])
		have.PasswordMatches = a.verdicts.matches(have.Current, password)
	}
	if err == nil && have.PasswordMatches {
		rows, err = a.rows(ctx, "the password's expiry", a.d.ReadExpired(n))
		have.Expired = len(rows) > 0
	}
	if err != nil || a.d.Marks == nil {
		return have, err
	}
	if missing, err := a.marksMissing(ctx); err != nil || missing {
		return have, err
	}
	if rows, err = a.rows(ctx, "the account's record", a.d.Marks.Read(n)); len(rows) > 0 {
		have.Annotation = grantsql.ParseAnnotation(rows[0][0])
	}
	return have, err
}

// marksMissing reports whether the flavor needs a MarkTable and the server has none yet.
func (a *Applier) marksMissing(ctx context.Context) (bool, error) {
	if a.d.Marks == nil {
		return false, nil
	}
	rows, err := a.rows(ctx, "the list of tables", a.d.Marks.Find)
	return len(rows) == 0, err
}

func (a *Applier) readGrants(ctx context.Context, n grantsql.Name) (grants.Shown, error) {
	rows, err := a.rows(ctx, "the grants", grantsql.ShowGrants(n))
	if err != nil {
		return grants.Shown{}, err
	}
	lines := make([]string, len(rows))
	for i, row := range rows {
		lines[i] = row[0]
	}
	return grants.ParseShown(a.d, lines)
}

// maxVerdicts bounds the cache, which is emptied when it is full.
const maxVerdicts = 10_000

// verdicts caches grantsql.MatchesPassword, so that a periodic check computes no slow hash.
type verdicts struct {
	mu    sync.Mutex
	known map[[sha256.Size]byte]bool
}

func (v *verdicts) matches(c grantsql.Credential, password string) bool {
	if password == "" {
		return false
	}
	key := sha256.Sum256(fmt.Appendf(nil, "%q%q%q", c.Plugin, c.Hash, password))
	v.mu.Lock()
	defer v.mu.Unlock()
	verdict, known := v.known[key]
	if !known {
		if v.known == nil || len(v.known) >= maxVerdicts {
			v.known = map[[sha256.Size]byte]bool{}
		}
		verdict = grantsql.MatchesPassword(c.Plugin, c.Hash, password)
		v.known[key] = verdict
	}
	return verdict
}
