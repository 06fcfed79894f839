package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// RequestAck commits a transaction that changes no user data, and returns once it is acknowledged. It creates its table
// if that is missing. It waits for no lock, so it never queues behind a step-down. Canceling ctx only closes the
// connection: the commit keeps waiting in the server.
func RequestAck(ctx context.Context, s *Server) error {
	request := s.d.Heartbeat.AckRequest
	if request == nil {
		return fmt.Errorf("requesting an acknowledgement on %s: %w", s.d.Name, errors.ErrUnsupported)
	}
	err := s.write(ctx, func(conn *sql.Conn) error {
		err := run(ctx, conn, request.NoWait, request.Write)
		if n := sqlconn.Errno(err); n == errno.UnknownDatabase || n == errno.NoSuchTable {
			return run(ctx, conn, s.d.Heartbeat.CreateDatabase, request.CreateTable)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("requesting an acknowledgement: %w", err)
	}
	return nil
}

// DisconnectReplicas closes the connections on which the Cluster's replicas read the binary log. Their receivers
// reconnect at once. Commits keep waiting, since my.cnf keeps semi-sync on without replicas.
func DisconnectReplicas(ctx context.Context, s *Server) error {
	ctx, cancel := step(ctx)
	defer cancel()
	list, err := s.sessions.Read(ctx)
	if err != nil {
		return err
	}
	return s.sessions.KillAll(ctx, processlist.Living(list, processlist.Highest(list), s.sessions.IsOwnReceiver))
}
