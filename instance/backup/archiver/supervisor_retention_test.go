package archiver

import (
	"context"
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// SET GLOBAL max_binlog_size beside START REPLICA deadlocks mysqld.
func TestTheBinlogSizeIsNotSetWhileReplicationMayBeStarting(t *testing.T) {
	want := mycnf.BinlogRetention{MaxSize: 4096}
	other := mycnf.BinlogRetention{ExpireSeconds: 60, MaxSize: 8192}
	expiry, size := flavor.SetGlobal("binlog_expire_logs_seconds", "0"), flavor.SetGlobal("max_binlog_size", "4096")
	replica := func(r *protocol.Replication) *protocol.MySQL {
		return &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Replication: r}
	}
	member := func(state api.GroupMemberState) *protocol.MySQL {
		m := replica(nil)
		m.Group = &protocol.Group{State: state, Members: []protocol.GroupMember{{State: state}}}
		return m
	}
	for name, tc := range map[string]struct {
		have       mycnf.BinlogRetention
		server     *protocol.MySQL
		statements []string
		done       bool
	}{
		"started with the options":  {want, replica(nil), nil, true},
		"without a role":            {other, replica(nil), []string{expiry}, false},
		"a replica that connects":   {other, replica(&protocol.Replication{}), []string{expiry}, false},
		"a replica that replicates": {other, replica(&protocol.Replication{Connected: true}), []string{expiry, size}, true},
		"a member that catches up":  {other, member(api.MemberRecovering), []string{expiry}, false},
		"an ONLINE member":          {other, member(api.MemberOnline), []string{expiry, size}, true},
		"a writable primary":        {other, &protocol.MySQL{}, []string{expiry, size}, true},
	} {
		t.Run(name, func(t *testing.T) {
			var statements []string
			p := &Purger{
				Source:        &Source{Read: func(context.Context) (*protocol.MySQL, error) { return tc.server, nil }},
				ReadRetention: func(context.Context) (mycnf.BinlogRetention, error) { return tc.have, nil },
				Execute: func(_ context.Context, statement string) error {
					statements = append(statements, statement)
					return nil
				},
			}
			done, err := p.applyRetention(t.Context(), want)
			if err != nil || done != tc.done || !slices.Equal(statements, tc.statements) {
				t.Errorf("done %v after %q (%v), want %v after %q", done, statements, err, tc.done, tc.statements)
			}
		})
	}
}
