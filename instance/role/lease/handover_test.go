package lease_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/protocol"
)

func TestDeadlinesAndPromisesSurviveAnExec(t *testing.T) {
	const now = time.Minute
	record, times := lease.Record{Version: "1", Holder: "c-1/a"}, lease.DefaultTimes()
	holder := lease.New("c-1/a", times).Observe(now, record).Acquired(now, now)
	peer, _ := lease.New("c-2/b", times).Observe(0, record).Answer(now, "c-2", lease.Question{Instance: "c-1", Holder: "c-1/a"}, lease.View{})
	for me, s := range map[string]lease.State{"c-1/a": holder, "c-2/b": peer} {
		if h, ok := s.Handover(now + time.Second); !ok || lease.New(me, times).Resume(h) != s {
			t.Errorf("%s: %+v does not restore %+v", me, h, s)
		}
	}
	for name, s := range map[string]lease.State{
		"failing": holder.NotRenewed(now), "in need of grants": holder.Wrote(now, protocol.GrantTerms{Period: time.Second, Needs: 1, Grantors: "c-2"}), "lost": holder.Displaced(),
		"fencing": holder.FenceBegun(now), "due": holder.Acquired(now-times.Renew, now),
	} {
		if _, ok := s.Handover(now); ok {
			t.Errorf("a lease that is %s was handed over", name)
		}
	}
}
