package report

import (
	"testing"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
)

func TestBlockedMeansNoAcknowledgementForAWhile(t *testing.T) {
	for name, tc := range map[string]struct {
		fencing api.FencingMethod
		after   time.Duration
		done    uint64
		reports bool
	}{
		"for a moment":            {api.FencingAcknowledgements, time.Second, 0, false},
		"for the failure timeout": {api.FencingAcknowledgements, api.DefaultFailureTimeout, 0, false},
		"for long":                {api.FencingAcknowledgements, protocol.BlockedAfter, 0, true},
		"commits complete":        {api.FencingAcknowledgements, time.Minute, 1, false},
	} {
		now, c := agenttest.NewClock(), &api.Cluster{}
		c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
		c.Spec.FailoverPolicy = &api.FailoverPolicy{Fencing: tc.fencing}
		w := kube.NewWatcher(nil, now, nil, func() {}, logr.Discard())
		w.Accept(c, 0)
		r := New(Options{Watcher: w, Clock: now})
		r.Publish(&protocol.MySQL{SemiSync: protocol.SemiSync{Waiting: 1}}, time.Hour, role.Decision{})
		r.Publish(&protocol.MySQL{SemiSync: protocol.SemiSync{Waiting: 1, Done: tc.done}}, time.Hour+tc.after, role.Decision{})
		if reports := r.withBlocked(r.facts).SemiSync.Blocked; reports != tc.reports {
			t.Errorf("%s: the report has Blocked %t", name, reports)
		}
	}
}
