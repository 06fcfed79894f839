package flavor_test

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestSessionsAreKilledOnlyWhenThatReleasesNoCommit(t *testing.T) {
	for state, want := range map[flavor.CommitState]bool{
		{}:                                     true,
		{SemiSync: true}:                       false,
		{SemiSync: true, ReadOnly: true}:       true,
		{SemiSync: true, CommitsBlocked: true}: true,
	} {
		if got := (flavor.Capabilities{KillEndsAckWait: true}).MayKillSessions(state); got != want {
			t.Errorf("%+v: %t", state, got)
		}
		if !(flavor.Capabilities{}).MayKillSessions(state) {
			t.Errorf("%+v: refused although a kill ends no wait", state)
		}
	}
}
