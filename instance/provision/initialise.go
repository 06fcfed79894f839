package provision

import (
	"context"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/server/tempserver"
)

// Initialise creates an empty server with its accounts, and returns once it is durable. It uses the data directory in
// the command's my.cnf, which must be empty. If ctx ends first, the server is killed and its files are unusable.
func (p Plan) Initialise(ctx context.Context, c mysqld.Command, a Accounts) error {
	p.Dialect = p.Dialect.OrDefault()
	if err := a.validate(); err != nil {
		return err
	}
	o := tempserver.Options{Dialect: p.Dialect, Reaper: p.Reaper, Command: c, InitSQL: a.statements(p.Dialect), Log: p.Log}
	if err := tempserver.Initialise(ctx, o); err != nil {
		return err
	}
	return flush(p.Layout.Data)
}
