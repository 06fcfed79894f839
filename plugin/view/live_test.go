package view

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/protocol"
)

func TestStatusShowsWhatTheInstancesReport(t *testing.T) {
	in := healthy()
	names := in.Cluster.Status.InstanceNames
	report := func(freeGiB uint64, lagSeconds int64) *protocol.Report {
		return &protocol.Report{
			Volumes:   []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 100 << 30, AvailableBytes: freeGiB << 30}},
			Binlogs:   &protocol.Binlogs{CheckedAt: now, Files: 12, Bytes: 11 << 30, KeptBy: protocol.HoldExpiry, ExpireSeconds: 7 * 86400},
			MySQL:     &protocol.MySQL{Replication: &protocol.Replication{Connected: true, SQLRunning: true}},
			Heartbeat: &protocol.Heartbeat{LagMillis: new(lagSeconds * 1000)},
		}
	}
	primary, locked, delayed := report(13, 0), report(40, 45), report(41, 3600)
	primary.MySQL.Replication, primary.Binlogs.KeptBy, primary.Binlogs.NeededBy = nil, protocol.HoldInstances, names[2:]
	locked.Server.Restarts, delayed.MySQL.Replication.DelaySeconds = 1, 3600
	in.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{NeverPromote: names[2:]}
	in.Cluster.Status.ReplicationLagByInstance = map[string]int64{names[1]: 45e3, names[2]: 3600e3}
	in.Readings = Readings{
		Reports: map[string]*protocol.Report{names[0]: primary, names[1]: locked, names[2]: delayed},
		Samples: map[string]*activity.Sample{names[1]: {
			Sessions: []activity.Session{
				{ID: 9, Kind: activity.Applier},
				{ID: 812, Kind: activity.Client, User: "report", Host: "10.0.3.7", Idle: true, Seconds: 52, Statement: "LOCK TABLES\norders READ"},
			},
			Waits: []activity.Wait{{Waiter: 9, Blocker: 812, Lock: activity.MetadataLock, Object: "shop.orders"}},
		}},
	}
	golden(t, "lagging-80", New(in).Text(Screen{Now: now, Width: 80}))
}

func TestAPrimaryThatTakesTheRoleBackIsShownAsResuming(t *testing.T) {
	s := Status{Transition: &Transition{Kind: string(api.TransitionFailover), From: "c1-1", To: "c1-1", Since: now}}
	if text := s.Text(Screen{Now: now}); !strings.Contains(text, "c1-1 as the primary") || strings.Contains(text, "→") {
		t.Errorf("got this, want c1-1 to resume:\n%s", text)
	}
}
