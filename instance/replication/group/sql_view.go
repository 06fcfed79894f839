package group

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/protocol"
)

// protocolAge is how long the version of the communication protocol is reused.
const protocolAge = 2 * time.Second

// queryWait is how long Read waits for the view or the protocol before it uses the previous result. Both queries block
// while Group Replication stops, which can take a minute.
const queryWait = 200 * time.Millisecond

// readView has one row for each member. The server fills them one at a time, so they may be of two views.
const readView = `SELECT MEMBER_ID, VIEW_ID,
 IF(MEMBER_ID = @@global.server_uuid, COUNT_TRANSACTIONS_IN_QUEUE + COUNT_TRANSACTIONS_REMOTE_IN_APPLIER_QUEUE, 0)
 FROM performance_schema.replication_group_member_stats LIMIT 100`

// view is the part of the state that only replication_group_member_stats has.
type view struct {
	id protocol.ViewID
	// members are the server UUIDs.
	members []string
	backlog int64
}

// describes reports whether the view has exactly these members.
func (v view) describes(members []protocol.GroupMember) bool {
	return len(members) == len(v.members) &&
		!slices.ContainsFunc(members, func(m protocol.GroupMember) bool { return !slices.Contains(v.members, m.ServerUUID) })
}

// addView completes the state of a member. It returns false, and leaves View empty, if it knows no view of these members.
func (s *SQL) addView(ctx context.Context, g *protocol.Group) bool {
	v := s.view.Get(ctx, mysql.CachePolicy{Wait: queryWait}, s.queryView)
	if !v.describes(g.Members) {
		return false
	}
	g.View, g.Backlog = v.id, v.backlog
	// The server answers only while all members are ONLINE.
	if !slices.ContainsFunc(g.Members, func(m protocol.GroupMember) bool { return m.State != api.MemberOnline }) {
		g.Protocol = s.protocol.Get(ctx, mysql.CachePolicy{MinInterval: protocolAge, Wait: queryWait}, s.queryProtocol)
	}
	return true
}

func (s *SQL) queryView(ctx context.Context) (view, error) {
	rows, err := mysql.RowsUntil(ctx, s.o.SQL, readView)
	if err != nil {
		return view{}, err
	}
	return parseView(rows), nil
}

// parseView returns the zero view if the rows are not all of one.
func parseView(rows [][]string) view {
	var v view
	for _, r := range rows {
		id := protocol.ViewID(r[1])
		if !strings.Contains(r[1], ":") || v.id != "" && v.id != id {
			return view{}
		}
		backlog, _ := strconv.ParseInt(r[2], 10, 64)
		v = view{id: id, members: append(v.members, r[0]), backlog: v.backlog + backlog}
	}
	return v
}

func (s *SQL) queryProtocol(ctx context.Context) (string, error) {
	rows, err := mysql.RowsUntil(ctx, s.o.SQL, "SELECT group_replication_get_communication_protocol() LIMIT 1")
	if err != nil {
		return "", err
	}
	if len(rows) == 0 {
		return "", errors.New("the server returned no protocol version")
	}
	return rows[0][0], nil
}
