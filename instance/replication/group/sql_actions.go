package group

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// SetPrimary makes the member with that server UUID the primary. Transactions that are open on the old primary get the
// grace period, in whole seconds; then their clients are disconnected. The group proceeds even if ctx ends.
func (s *SQL) SetPrimary(ctx context.Context, serverUUID string, grace time.Duration) error {
	seconds := min(max(int64(grace/time.Second), 0), 3600)
	return s.run(ctx, grace+mysql.StepTimeout, "changing the primary",
		fmt.Sprintf("SELECT group_replication_set_as_primary(%s, %d)", flavor.Quote(serverUUID), seconds))
}

// RaiseProtocol sets the communication protocol to the newest that a server version, such as 8.4.2, speaks. All members
// must be ONLINE and of that version or later.
func (s *SQL) RaiseProtocol(ctx context.Context, version string) error {
	defer s.protocol.Clear()
	return s.run(ctx, mysql.StepTimeout, "raising the communication protocol",
		"SELECT group_replication_set_communication_protocol("+flavor.Quote(version)+")")
}

// makeWritable checks and changes in one statement; the server rejects NULL. Clearing read_only also clears
// super_read_only. A primary keeps its role in the view while it hands over, so only the threads show that.
const makeWritable = `SET GLOBAL read_only = IF(
 EXISTS (SELECT 1 FROM performance_schema.replication_group_members
  WHERE MEMBER_ID = @@global.server_uuid AND MEMBER_STATE = 'ONLINE' AND MEMBER_ROLE = 'PRIMARY')
 AND NOT EXISTS (SELECT 1 FROM performance_schema.threads
  WHERE NAME LIKE 'thread/group_rpl/THD_primary_election%' OR NAME LIKE 'thread/group_rpl/THD_group_action%'),
 'OFF', NULL)`

// MakeWritable reverses a client's change to read-only. It fails unless the server is the primary, and while the group
// changes its primary.
func (s *SQL) MakeWritable(ctx context.Context) error {
	return s.run(ctx, mysql.DefaultTimeout, "clearing read_only, which needs a primary whose election has finished", makeWritable)
}
