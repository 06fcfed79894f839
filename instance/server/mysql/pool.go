package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// largestPacket is the upper limit of max_allowed_packet.
const largestPacket = 1 << 30

// OpenPool returns a separate pool of the manager's account, for long reads that must not delay its other calls. The
// caller closes it.
func OpenPool(s *Server) *sql.DB { return open(s.o, false, s.login, nil) }

// LargeSession returns a connection of the manager's account that accepts statements of any size, and a function that
// disconnects it. A session's limit is the global one at its login, so no client may be able to connect meanwhile.
func LargeSession(ctx context.Context, s *Server) (*sql.Conn, func(), error) {
	const variable = "max_allowed_packet"
	before, err := readPairs(ctx, s.db, s.d.Variables.Show(variable))
	if err != nil {
		return nil, nil, fmt.Errorf("reading %s: %w", variable, err)
	}
	setLimit := func(ctx context.Context, bytes string) error {
		return s.short(ctx, "setting "+variable, flavor.SetGlobal(variable, bytes))
	}
	config := s.o.config(nil)
	config.MaxPacket = largestPacket
	db := sql.OpenDB(connector{config: config, present: s.o.password, others: s.o.OtherPasswords, login: s.login})
	var session *sql.Conn
	release := func() {
		if session != nil {
			_ = session.Close()
		}
		_ = db.Close()
	}
	if err = setLimit(ctx, strconv.Itoa(largestPacket)); err == nil {
		session, err = db.Conn(ctx)
	}
	if err = errors.Join(err, setLimit(context.WithoutCancel(ctx), before[variable])); err != nil {
		release()
		return nil, nil, err
	}
	return session, release, nil
}
