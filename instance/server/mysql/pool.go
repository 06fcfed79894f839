package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// largestPacket is the upper limit of max_allowed_packet.
const largestPacket = 1 << 30

// OpenPool returns a separate pool of the manager's account, for long reads that must not delay its other calls. The
// caller closes it.
func OpenPool(s *Server) *sql.DB { return open(s.o, false, s.login, nil) }

// LargeSession returns a connection of the manager's account that accepts statements of any size, and a function that
// disconnects it. A session's limit is the global one at its login, so no client may be able to connect meanwhile.
func LargeSession(ctx context.Context, s *Server) (*sql.Conn, func(), error) {
	var limit int64
	if err := s.db.QueryRowContext(ctx, "SELECT @@global.max_allowed_packet").Scan(&limit); err != nil {
		return nil, nil, fmt.Errorf("reading max_allowed_packet: %w", err)
	}
	setLimit := func(ctx context.Context, bytes int64) error {
		return s.short(ctx, "setting max_allowed_packet", fmt.Sprintf("SET GLOBAL max_allowed_packet = %d", bytes))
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
	err := setLimit(ctx, largestPacket)
	if err == nil {
		session, err = db.Conn(ctx)
	}
	if err = errors.Join(err, setLimit(context.WithoutCancel(ctx), limit)); err != nil {
		release()
		return nil, nil, err
	}
	return session, release, nil
}
