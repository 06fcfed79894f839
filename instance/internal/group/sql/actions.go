package sql

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/mysql"
)

// SetPrimary makes the member with that server UUID the primary. Transactions that are open on the old primary get the
// grace period, in whole seconds; then their clients are disconnected. The group proceeds even if ctx ends.
func (s *Server) SetPrimary(ctx context.Context, serverUUID string, grace time.Duration) error {
	seconds := min(max(int64(grace/time.Second), 0), 3600)
	return s.run(ctx, grace+mysql.StepTimeout, "changing the primary",
		fmt.Sprintf("SELECT group_replication_set_as_primary(%s, %d)", flavor.Quote(serverUUID), seconds))
}

// RaiseProtocol sets the communication protocol to the newest that a server version, such as 8.4.2, speaks. All members
// must be ONLINE and of that version or later.
func (s *Server) RaiseProtocol(ctx context.Context, version string) error {
	defer s.protocol.Clear()
	return s.run(ctx, mysql.StepTimeout, "raising the communication protocol",
		"SELECT group_replication_set_communication_protocol("+flavor.Quote(version)+")")
}
