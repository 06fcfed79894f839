package group

import (
	"context"
	"slices"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// RefuseClients sets offline_mode and disconnects all clients. Members still connect.
func (s *SQL) RefuseClients(ctx context.Context) error {
	if err := s.run(ctx, mysql.DefaultTimeout, "refusing clients", flavor.RefuseClients); err != nil {
		return err
	}
	return s.DisconnectClients(ctx)
}

// AdmitClients clears offline_mode.
func (s *SQL) AdmitClients(ctx context.Context) error { return s.o.SQL.AdmitClients(ctx) }

// DisconnectClients kills the sessions of all clients, and waits until no response can reach them. They may reconnect.
func (s *SQL) DisconnectClients(ctx context.Context) error { return s.o.SQL.KillClients(ctx) }

// MakeReadOnly sets super_read_only. It refuses and disconnects clients, so that their locks cannot delay it. It leaves a
// server alone that is the group's primary by now.
func (s *SQL) MakeReadOnly(ctx context.Context) error {
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(m.Group.Members, func(o protocol.GroupMember) bool { return o.Primary && o.ServerUUID == m.ServerUUID }) {
		return nil
	}
	return s.o.SQL.Demote(ctx, mysql.DemoteOptions{})
}

// ApplierLocked reports whether the applier waits for a client's lock. On a newly elected primary only DisconnectClients
// ends that: the server holds the client's statements, UNLOCK TABLES included, until the applier is done.
func (s *SQL) ApplierLocked(ctx context.Context) (bool, error) { return s.o.SQL.ApplierLocked(ctx) }

// RefusedWriters returns the sessions in which a recent write failed because the server is read-only.
func (s *SQL) RefusedWriters(ctx context.Context) ([]uint64, error) {
	return s.o.SQL.RefusedWriters(ctx)
}

// DisconnectWriters kills the sessions of clients among RefusedWriters.
func (s *SQL) DisconnectWriters(ctx context.Context) error { return s.o.SQL.KillRefusedWriters(ctx) }
