package group

import (
	"errors"
	"reflect"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestParseGroup(t *testing.T) {
	member := func(n, state, role string) row {
		return row{"uuid": "u" + n, "host": "demo-" + n + ".ns.svc", "port": "3306", "state": state, "role": role, "version": "8.4.2"}
	}
	donorError := []row{{"channel": recoveryChannel, "errno": "13114", "error": "purged"}}
	for name, c := range map[string]struct {
		members, receivers, workers []row
		want                        protocol.Group
	}{
		"never started": {members: []row{{"uuid": "", "state": "OFFLINE"}}, want: protocol.Group{State: api.MemberOffline}},
		"online, with an old recovery error": {
			members: []row{member("2", "UNREACHABLE", "PRIMARY"), member("1", "ONLINE", "SECONDARY")}, receivers: donorError,
			want: protocol.Group{State: api.MemberOnline, Members: []protocol.GroupMember{
				{Instance: "demo-1", ServerUUID: "u1", State: api.MemberOnline, Version: "8.4.2"},
				{Instance: "demo-2", ServerUUID: "u2", State: api.MemberUnreachable, Primary: true, Version: "8.4.2"},
			}},
		},
		"in error": {
			members: []row{member("1", "ERROR", "")}, receivers: donorError,
			workers: []row{{"channel": "other", "errno": "1"}, {"channel": applierChannel, "errno": "1062", "error": "duplicate"}},
			want:    protocol.Group{State: api.MemberError, ApplierErrno: 1062, ApplierError: "duplicate", RecoveryErrno: 13114, RecoveryError: "purged"},
		},
	} {
		got, err := parseGroup([][]row{nil, c.members, c.receivers, c.workers, c.members}, "u1", NewSQL(SQLOptions{}).o.Instance)
		if err != nil || !reflect.DeepEqual(*got, c.want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
	for name, results := range map[string][][]row{
		"too few results":    {nil},
		"a damaged GTID set": {nil, nil, {{"channel": applierChannel, "received": "nonsense"}}, nil, nil},
	} {
		if _, err := parseGroup(results, "u1", nil); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

// A primary whose own row was skipped must not count as OFFLINE: its manager would make it read-only.
func TestTornMemberListIsDetected(t *testing.T) {
	rows := func(uuids ...string) (all []row) {
		for _, uuid := range uuids {
			all = append(all, row{"uuid": uuid, "state": "ONLINE"})
		}
		return all
	}
	for name, reads := range map[string][2][]row{
		"the own row is skipped":       {rows("u1", "u3"), rows("u2", "u3")},
		"the own row is skipped twice": {rows("u1", "u3"), rows("u1", "u3")},
		"another row is skipped":       {rows("u1", "u2"), rows("u2", "u3")},
		"a row is repeated":            {rows("u2", "u2", "u3"), rows("u1", "u2", "u3")},
	} {
		if g, err := parseGroup([][]row{nil, reads[0], nil, nil, reads[1]}, "u2", NewSQL(SQLOptions{}).o.Instance); !errors.Is(err, errTornRead) {
			t.Errorf("%s: got %+v, %v", name, g, err)
		}
	}
}

func TestViewDescribesOnlyItsOwnMembers(t *testing.T) {
	members := []protocol.GroupMember{{ServerUUID: "u1"}, {ServerUUID: "u2"}}
	for name, c := range map[string]struct {
		rows [][]string
		want bool
	}{
		"the same":       {[][]string{{"u2", "7:2", "0"}, {"u1", "7:2", "5"}}, true},
		"another member": {[][]string{{"u1", "7:2", "0"}, {"u3", "7:2", "0"}}, false},
		"one fewer":      {[][]string{{"u1", "7:2", "0"}}, false},
		"two views":      {[][]string{{"u1", "7:2", "0"}, {"u2", "7:3", "0"}}, false},
		"no view yet":    {[][]string{{"u1", "", "0"}, {"u2", "", "0"}}, false},
	} {
		if v := parseView(c.rows); v.describes(members) != c.want || c.want && (v.id != "7:2" || v.backlog != 5) {
			t.Errorf("%s: got %+v", name, v)
		}
	}
}
