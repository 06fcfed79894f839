package durability_test

import (
	"fmt"
	"math/rand/v2"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

var names = []string{"c-1", "c-2", "c-3", "c-4", "c-5", "c-6"}

// state is what an election finds of an instance. The primary has one of the first three.
type state int

const (
	read state = iota
	unreachable
	isolated
	cloning
	neverJoined
	relayLogLost
)

// mode is whether the primary's commits waited for acknowledgements, or why they may not have.
type mode int

const (
	alwaysWaited mode = iota
	asynchronous
	lapsed
	externalAckers
	shutDown
	shutDownUnrecorded
	notSeenWaiting
	timeout
	earlierTimeout
	missedSpec
	unflushed
	// cancelled is a lapse that the primary has stored on its volume, and the status lacks.
	cancelled
	// In these three, only the primary's last report shows it.
	reportedFallback
	reportedOff
	reportedExternal
)

type server struct {
	state    state
	excluded bool
	holds    int
}

func (s server) answers() bool {
	return s.state == read || s.state == isolated || s.state == relayLogLost
}

// world is a failover in plain numbers. The first server is the primary.
type world struct {
	servers []server
	mode    mode
	// needed is the number of acknowledgements, and recorded the primary's last commit in the status.
	needed, recorded    int
	leaseFree, required bool
}

func randomWorld(r *rand.Rand) *world {
	commit := func() int { return 1 + r.IntN(lastCommit-1) }
	// Half of the modes and states are the healthy one.
	upTo := func(last int) int { return r.IntN(2) * (1 + r.IntN(last)) }
	w := &world{mode: mode(upTo(int(reportedExternal))), recorded: commit(), leaseFree: r.IntN(3) > 0, required: r.IntN(2) == 0}
	if w.mode != asynchronous {
		w.needed = 1 + r.IntN(3)
	}
	w.servers = []server{{state: state(upTo(int(isolated))), holds: commit()}}
	for range 1 + r.IntN(len(names)-1) {
		w.servers = append(w.servers, server{state(upTo(int(relayLogLost))), r.IntN(5) == 0, commit()})
	}
	return w
}

func commits(last int) gtid.Set { return ruletest.GTIDs(fmt.Sprintf("1:1-%d", last)) }

func running(name string, m *protocol.MySQL) snapshot.Instance {
	return snapshot.Instance{Name: name, Report: &protocol.Report{Instance: name, Server: protocol.Server{State: protocol.ServerRunning}, MySQL: m}}
}

// reported is what the primary's last report shows of semi-sync.
func (m mode) reported() protocol.SemiSync {
	s := protocol.SemiSync{SourceEnabled: m != asynchronous && m != reportedOff, SourceActive: m != asynchronous && m != reportedFallback}
	if m == reportedExternal {
		s.Outsiders = []string{"repl@elsewhere"}
	}
	return s
}

// view is the world as the operator sees it.
func (w *world) view() (view *plan.View, isolatedNames []string) {
	c := w.cluster()
	s := &snapshot.Snapshot{Cluster: c, Lease: snapshot.Lease{Known: true}}
	if !w.leaseFree {
		s.Lease.Holder = api.LeaseHolder(names[0], "pod")
	}
	for n, server := range w.servers {
		i := running(names[n], &protocol.MySQL{Executed: commits(server.holds), RelayLogLost: server.state == relayLogLost})
		if n == 0 {
			i.Report.MySQL.SemiSync = w.mode.reported()
		}
		if n == 0 && w.mode == cancelled {
			i.Report.Lapse = &protocol.Lapse{Executed: commits(w.recorded).String()}
		}
		switch server.state {
		case unreachable:
			i.Report, i.LastReport = nil, i.Report
		case isolated:
			isolatedNames = append(isolatedNames, i.Name)
		case cloning, neverJoined:
			i.Report.Provision = &protocol.Provision{}
		case read, relayLogLost:
		}
		if n > 0 && server.state != neverJoined {
			c.Status.GTIDExecutedByInstance[i.Name] = ""
		}
		if server.excluded {
			c.Status.NeverPromote = append(c.Status.NeverPromote, api.NonAcker{Instance: i.Name, State: api.NonAckerExcluded})
		}
		s.Instances = append(s.Instances, i)
	}
	if w.mode == unflushed {
		// An instance that is being removed, so that it is no candidate.
		s.Instances = append(s.Instances, running("c-7", &protocol.MySQL{SemiSync: protocol.SemiSync{RelayLogUnsynced: true}}))
	}
	return &plan.View{Snapshot: s, Cluster: c, Status: &c.Status}, isolatedNames
}

func (w *world) cluster() *api.Cluster {
	c, recorded := &api.Cluster{}, commits(w.recorded).String()
	c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(w.mode != asynchronous)}
	if w.required {
		c.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
	} else {
		c.Spec.FailoverPolicy = &api.FailoverPolicy{MaxTransactionsBehind: new(int64(1000))}
	}
	c.Spec.Instances, c.Spec.MinSyncReplicas = int32(len(w.servers)), int32(w.needed)
	c.Status = api.ClusterStatus{
		InstanceNames: names[:len(w.servers)], CurrentPrimary: names[0], CurrentPrimaryServerUUID: ruletest.UUIDs[0],
		GTIDExecutedByInstance: map[string]string{names[0]: recorded},
		SemiSync:               &api.SemiSyncStatus{Effective: int32(w.needed), Active: w.mode != notSeenWaiting},
	}
	switch w.mode {
	case lapsed, externalAckers:
		c.Status.SemiSync.Lapse = &api.SemiSyncLapse{Executed: recorded, Outsiders: w.mode == externalAckers}
		clear(c.Status.GTIDExecutedByInstance)
	case cancelled:
		clear(c.Status.GTIDExecutedByInstance)
	case shutDown:
		c.Status.PrimaryShutdown = &api.PrimaryShutdown{Executed: recorded}
		clear(c.Status.GTIDExecutedByInstance)
	case shutDownUnrecorded:
		c.Status.PrimaryShutdown = &api.PrimaryShutdown{}
	case timeout:
		c.Spec.MySQL.SemiSync.TimeoutMillis = 1000
	case earlierTimeout:
		c.Status.AutoReinit = &api.AutoReinitStatus{MayLapse: true}
	case missedSpec:
		c.Generation = 2
	case alwaysWaited, asynchronous, notSeenWaiting, unflushed, reportedFallback, reportedOff, reportedExternal:
	}
	return c
}
