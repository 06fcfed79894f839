package group

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/redact"
)

const (
	applierChannel  = "group_replication_applier"
	recoveryChannel = "group_replication_recovery"
)

// readGroup has one statement for each of the results below. A user's sql_select_limit does not apply to statements with
// a LIMIT.
const readGroup = `SELECT @@global.group_replication_group_name AS name LIMIT 1;
SELECT MEMBER_ID AS uuid, MEMBER_HOST AS host, MEMBER_PORT AS port, MEMBER_STATE AS state, MEMBER_ROLE AS role, MEMBER_VERSION AS version
 FROM performance_schema.replication_group_members LIMIT 100;
SELECT CHANNEL_NAME AS channel, RECEIVED_TRANSACTION_SET AS received, LAST_ERROR_NUMBER AS errno, LAST_ERROR_MESSAGE AS error
 FROM performance_schema.replication_connection_status LIMIT 1000;
SELECT CHANNEL_NAME AS channel, LAST_ERROR_NUMBER AS errno, LAST_ERROR_MESSAGE AS error
 FROM performance_schema.replication_applier_status_by_worker WHERE LAST_ERROR_NUMBER <> 0 ORDER BY LAST_ERROR_TIMESTAMP LIMIT 1000;
SELECT MEMBER_ID AS uuid FROM performance_schema.replication_group_members LIMIT 100`

// The results of readGroup.
const (
	nameResult = iota
	membersResult
	receiversResult
	workersResult
	membersAgainResult
	resultCount
)

// readTries bounds the reads that one call of Read makes while the view changes.
const readTries = 3

// errTornRead marks a list of members that changed while it was read. The server reads it row by row, so the departure of
// one member can hide another, including the server itself.
var errTornRead = errors.New("the members changed while they were read")

// row is one row by column name.
type row = map[string]string

// Read returns the server's state. Group is always set; Replication and SemiSync are not.
//
// While Group Replication stops, the server still reports its last members. A member's View is empty in the rare case
// that it cannot be matched with them.
func (s *SQL) Read(ctx context.Context) (*protocol.MySQL, error) {
	for tries := 1; ; tries++ {
		m, results, err := mysql.ReadWith(ctx, s.o.SQL, readGroup)
		if err != nil {
			return nil, err
		}
		m.Group, err = parseGroup(results, m.ServerUUID, s.o.Instance)
		if errors.Is(err, errTornRead) && tries < readTries {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("reading the group's state: %w", err)
		}
		if !m.Group.Joined() {
			s.view.Clear()
			s.protocol.Clear()
		}
		if !m.Group.Joined() || s.addView(ctx, m.Group) || tries == readTries {
			m.Group.Blocked = s.blocked(ctx, m)
			return m, nil
		}
	}
}

func parseGroup(results [][]row, self string, instance func(string, uint16) string) (*protocol.Group, error) {
	if len(results) != resultCount {
		return nil, fmt.Errorf("unexpected number of result sets: %d", len(results))
	}
	if torn(results[membersResult], results[membersAgainResult], self) {
		return nil, errTornRead
	}
	g := &protocol.Group{Name: first(results[nameResult])["name"], State: api.MemberOffline}
	if own := find(results[membersResult], "uuid", self); own != nil {
		g.State = api.GroupMemberState(own["state"])
	}
	if g.Joined() {
		g.Members = parseMembers(results[membersResult], instance)
	}
	received, err := gtid.Parse(find(results[receiversResult], "channel", applierChannel)["received"])
	if err != nil {
		return nil, fmt.Errorf("the received set: %w", err)
	}
	g.Received = received.WithoutSource(flavor.HeartbeatSource)
	g.ApplierErrno, g.ApplierError = lastError(results[workersResult], applierChannel)
	if g.State != api.MemberOnline {
		g.RecoveryErrno, g.RecoveryError = lastError(slices.Concat(results[workersResult], results[receiversResult]), recoveryChannel)
	}
	return g, nil
}

// torn reports whether two reads list different members, or list others but not the server itself. Before its first start
// a server has one row, without a UUID.
func torn(members, again []row, self string) bool {
	same := slices.EqualFunc(members, again, func(a, b row) bool { return a["uuid"] == b["uuid"] })
	named := slices.ContainsFunc(members, func(r row) bool { return r["uuid"] != "" })
	return !same || named && find(members, "uuid", self) == nil
}

func parseMembers(rows []row, instance func(string, uint16) string) []protocol.GroupMember {
	members := make([]protocol.GroupMember, len(rows))
	for i, r := range rows {
		port, _ := strconv.ParseUint(r["port"], 10, 16)
		members[i] = protocol.GroupMember{
			Instance: instance(r["host"], uint16(port)), ServerUUID: r["uuid"], State: api.GroupMemberState(r["state"]),
			Primary: r["role"] == string(api.MemberPrimary), Version: r["version"],
		}
	}
	slices.SortFunc(members, func(a, b protocol.GroupMember) int { return strings.Compare(a.Instance, b.Instance) })
	return members
}

// lastError returns the first error of a channel.
func lastError(rows []row, channel string) (int, string) {
	for _, r := range rows {
		if n, _ := strconv.Atoi(r["errno"]); n != 0 && r["channel"] == channel {
			return n, redact.Passwords(r["error"])
		}
	}
	return 0, ""
}

func first(rows []row) row {
	if len(rows) == 0 {
		return nil
	}
	return rows[0]
}

func find(rows []row, column, value string) row {
	if n := slices.IndexFunc(rows, func(r row) bool { return r[column] == value }); n >= 0 {
		return rows[n]
	}
	return nil
}
