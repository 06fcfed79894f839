package source

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"path"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// ReportHost returns the name under which the source's own replicas reach it.
const ReportHost = "SELECT @@global.report_host"

// stateVariables are the variables that Read needs. Each flavor has only some of them.
var stateVariables = []string{
	"read_only", "server_uuid", "server_id", "socket", "ssl_ca", "log_bin", "gtid_mode", "enforce_gtid_consistency",
	"wsrep_on", "group_replication_group_name", "group_replication_single_primary_mode",
	"super_read_only", "mandatory_roles", "event_scheduler", "performance_schema",
}

// Read returns the state of the source, which must be of dialect d. The executed set is read last, so it is final if
// the rest shows that the source can get no more transactions. Read needs only the privileges to follow the source. It
// fails for a source whose executed set does not cover its writes. [Problem] classifies its errors. self is the reader's
// spec.replica.self.
func Read(ctx context.Context, db *sql.DB, d *flavor.Dialect, self string) (protocol.SourceState, error) {
	s, err := connect(ctx, db)
	if err != nil {
		return protocol.SourceState{}, err
	}
	defer s.close()
	state, _, err := s.read(ctx, d, self)
	return state, err
}

func (s *session) read(ctx context.Context, d *flavor.Dialect, self string) (state protocol.SourceState, v variables, err error) {
	if problems := otherFlavor(s.dialect, d.OrDefault()); problems != nil {
		return state, nil, &Error{problems}
	}
	if v, err = s.variables(ctx, stateVariables...); err != nil {
		return state, nil, err
	}
	if problems := slices.Concat(binaryLogOff(v), gtidsOff(s.dialect, v)); problems != nil {
		return state, nil, &Error{problems}
	}
	state, err = s.state(ctx, v, self)
	return state, v, err
}

func (s *session) state(ctx context.Context, v variables, self string) (protocol.SourceState, error) {
	state := protocol.SourceState{ServerUUID: cmp.Or(v["server_uuid"], v["server_id"]), ReadOnly: v.on("read_only")}
	// The holders are session IDs. The successor's lock is read second, because the source takes it first.
	var handover, successor sql.Null[uint64]
	err := s.conn.QueryRowContext(ctx, "SELECT IS_USED_LOCK("+flavor.Quote(protocol.HandoverLock)+"), "+
		"IS_USED_LOCK("+flavor.Quote(protocol.SuccessorLock(self))+")").Scan(&handover, &successor)
	if err != nil {
		return protocol.SourceState{}, fmt.Errorf("reading the handover lock: %w", err)
	}
	state.HandsOver, state.OtherSuccessor = handover.Valid && handover == successor, handover.Valid && handover != successor
	state.Managed = handover.Valid || managed(v)
	channels, err := s.channels(ctx)
	if denied(err) {
		return protocol.SourceState{}, s.cannotMonitor(ctx, err)
	}
	if err != nil {
		return protocol.SourceState{}, fmt.Errorf("reading the replica status: %w", err)
	}
	group, err := s.groupObstacle(ctx, v)
	if err != nil {
		return protocol.SourceState{}, fmt.Errorf("reading the group's members: %w", err)
	}
	if state.Executed, err = s.executed(ctx); err != nil {
		return protocol.SourceState{}, err
	}
	if !state.Managed {
		state.Obstacle = group
	}
	state.Replicating = group != nil || slices.ContainsFunc(channels, func(c channel) bool { return c.active(state.Executed) })
	return state, nil
}

// executed leaves out heartbeat writes.
func (s *session) executed(ctx context.Context) (gtid.Set, error) {
	var text string
	if err := s.conn.QueryRowContext(ctx, s.dialect.Facts.Executed).Scan(&text); err != nil {
		return gtid.Set{}, fmt.Errorf("reading the executed GTIDs: %w", err)
	}
	executed, err := s.dialect.ParseGTIDs(text)
	return executed.WithoutSource(flavor.HeartbeatSource), err
}

// managed reports whether a server is an instance of a Cluster. Every release has had this socket path. An instance
// manager with another run directory still keeps its CA bundles in a folder beside the socket.
func managed(v variables) bool {
	run := path.Dir(v["socket"])
	return run == podlayout.PathRun || strings.HasPrefix(v["ssl_ca"], path.Join(run, "trusted")+"/")
}

// channel is a replication channel of the source.
type channel struct {
	receiving bool
	// backlog: the applier runs and has not reached the end of what was received.
	backlog bool
	// received is empty on MariaDB, which discards the relay log of a stopped channel.
	received gtid.Set
}

func (c channel) active(executed gtid.Set) bool {
	return c.receiving || c.backlog || !executed.Contains(c.received.WithoutSource(flavor.HeartbeatSource))
}

func (s *session) channels(ctx context.Context) ([]channel, error) {
	query := "SHOW SLAVE STATUS"
	switch {
	case s.dialect.IsMariaDB():
		query = "SHOW ALL SLAVES STATUS"
	case s.version.AtLeast(8, 0, 22):
		query = flavor.ShowReplicaStatus
	}
	rows, err := s.rows(ctx, query)
	if err != nil {
		return nil, err
	}
	channels := make([]channel, len(rows))
	for i, row := range rows {
		if channels[i], err = channelOf(row); err != nil {
			return nil, err
		}
	}
	return channels, nil
}

var currentTerms = strings.NewReplacer("Master", "Source", "Slave", "Replica")

func channelOf(status map[string]string) (channel, error) {
	row := map[string]string{}
	for name, value := range status {
		row[currentTerms.Replace(name)] = value
	}
	applied := row["Relay_Source_Log_File"] == row["Source_Log_File"] && row["Exec_Source_Log_Pos"] == row["Read_Source_Log_Pos"]
	received, err := gtid.Parse(row["Retrieved_Gtid_Set"])
	return channel{receiving: row["Replica_IO_Running"] != "No", backlog: row["Replica_SQL_Running"] != "No" && !applied, received: received}, err
}

// cannotMonitor adds the GRANT statement to the error of a denied SHOW statement.
func (s *session) cannotMonitor(ctx context.Context, cause error) error {
	held, err := s.privileges(ctx)
	if err != nil {
		return cause
	}
	if problems := held.lacking(followPrivileges(s.dialect, s.version)); problems != nil {
		return &Error{problems}
	}
	return cause
}
