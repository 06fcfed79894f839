package hangwatch

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

func TestABacklogIsWatchedUnlessItMayWaitForOtherMembers(t *testing.T) {
	received, _ := gtid.Parse("aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:1")
	for state, want := range map[api.GroupMemberState]bool{api.MemberOffline: true, api.MemberOnline: false} {
		m := &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Group: &protocol.Group{State: state, Received: received}}
		if got := shouldCommit(&protocol.Report{Membership: &protocol.Membership{}, MySQL: m}); got != want {
			t.Errorf("%s: %t", state, got)
		}
	}
}
