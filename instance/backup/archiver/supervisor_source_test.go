package archiver

import (
	"context"
	"io"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The GTIDs of an instance that a recovery left behind may stand for other transactions than the group's.
func TestOnlyAMemberOfThePresentGroupSuppliesTransactions(t *testing.T) {
	for name, tc := range map[string]struct {
		status api.ClusterStatus
		state  api.GroupMemberState
		want   string
	}{
		"a member": {api.ClusterStatus{}, api.MemberOnline, ""},
		"diverged": {api.ClusterStatus{DivergedInstances: []string{"c-2"}}, api.MemberOnline, "diverged"},
		"excluded": {
			api.ClusterStatus{GroupReplication: &api.GroupReplicationStatus{Excluded: []api.ExcludedMember{{Instance: "c-2"}}}}, api.MemberOnline, "diverged",
		},
		"outside the group": {api.ClusterStatus{}, api.MemberOffline, "not an ONLINE member"},
	} {
		s := &Source{
			Instance: "c-2", BinlogDir: t.TempDir, Cluster: func() *api.Cluster { return &api.Cluster{Status: tc.status} },
			Read: func(context.Context) (*protocol.MySQL, error) {
				return &protocol.MySQL{Group: &protocol.Group{State: tc.state, Members: []protocol.GroupMember{{State: tc.state}}}}, nil
			},
		}
		if err := s.Export(t.Context(), gtid.Set{}, io.Discard); (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %q", name, err, tc.want)
		}
	}
}
