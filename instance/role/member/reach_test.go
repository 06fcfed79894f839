package member_test

import (
	"reflect"
	"testing"
	"time"

	. "cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
)

// isolated reaches one of the group's two members, and neither of two other instances.
func isolated(w *world) {
	outside(w)
	w.intent.MinMembers, w.peers = 3, w.peers[:1]
}

func TestAServerOutsideTheGroupReportsWhichPeersAnswer(t *testing.T) {
	long, short := after(40*time.Second), after(20*time.Second)
	for name, tc := range map[string]struct {
		given given
		want  *protocol.Reach
	}{
		"after a while":          {given{isolated, long}, &protocol.Reach{View: view, Peers: []string{second}}},
		"if none does":           {given{isolated, func(w *world) { w.peers = nil }, long}, &protocol.Reach{View: view}},
		"not at once":            {given{isolated, short}, nil},
		"not after a new view":   {given{isolated, long, func(w *world) { w.intent.View += "1" }, short}, nil},
		"not after a lost peer":  {given{isolated, long, func(w *world) { w.peers = nil }, short}, nil},
		"not during a bootstrap": {given{outage, long}, nil},
		"not as a member":        {given{minority, long}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for _, change := range tc.given {
				change(w)
			}
			if got := w.last.Membership.Reach; !reflect.DeepEqual(got, tc.want) {
				t.Errorf("reported %+v, want %+v", got, tc.want)
			}
		})
	}
}

func TestTheFirstJoinWhileAMemberDoesNotAnswer(t *testing.T) {
	check(t, map[string]situation{
		"waits if the instance is isolated": {given: given{isolated}, steps: steps{Leave}, why: "unreachable", problem: protocol.JoinFailed},
		"is tried otherwise":                {given: given{isolated, func(w *world) { w.intent.MinMembers = 2 }}, steps: steps{Leave, Join, AdmitClients}},
	})
}

func TestAPrimaryReportsHowManyMembersItNeeds(t *testing.T) {
	w := newWorld(t)
	primary(w)
	w.intent.MinMembers = 3
	if got := w.step().Membership.MinMembers; got != 3 {
		t.Errorf("reported %d, want 3", got)
	}
}
