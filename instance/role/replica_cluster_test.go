package role_test

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

const uuidOther = "cccccccc-0000-0000-0000-000000000003"

// readOnlyPrimary is b, which streams from a writable source with a's UUID.
func readOnlyPrimary(t testing.TB) *scenario {
	s := promoted(t)
	s.i.Transition, s.i.Live, s.f.Peers = nil, false, nil
	s.i.Replica = &role.ReplicaIntent{State: api.ReplicaFollowing}
	executed := s.f.MySQL.Executed
	s.f.Source = &role.SourceFacts{
		Leading: true, StartDue: true,
		Channel: &role.Channel{Receiving: true, Applying: true, Connected: true, SourceUUID: uuidA, Received: executed},
		Read:    &role.SourceRead{State: protocol.SourceState{ServerUUID: uuidA, Executed: executed}, Before: executed},
	}
	return s
}

// clusterPromoting meets every condition of a promotion, with its channel stopped.
func clusterPromoting(t testing.TB) *scenario {
	s := readOnlyPrimary(t)
	s.i.Replica.State, s.i.Replica.Attempt = api.ReplicaPromoting, "p1"
	s.f.Source.Read.Attempt, s.source().ReadOnly = "p1", true
	s.stopChannel()
	s.f.Source.StartDue = false
	return s
}

// forced is a forced promotion whose source is unreachable.
func forced(t testing.TB) *scenario {
	s := readOnlyPrimary(t)
	s.i.Replica.State, s.i.Replica.Attempt, s.i.Replica.Forced = api.ReplicaPromoting, "p1", true
	s.f.Source.Problem, s.f.Source.Goal = &protocol.SourceProblem{Reason: api.ReasonSourceUnreachable, Message: "gone"}, &role.ForcedGoal{Attempt: "p1"}
	s.stopChannel()
	return s
}

func (s *scenario) source() *protocol.SourceState { return &s.f.Source.Read.State }

func (s *scenario) stopChannel() {
	c := s.f.Source.Channel
	c.Receiving, c.Applying, c.Connected = false, false, false
}

func (s *scenario) breakChannel(reason protocol.SourceReason) {
	s.stopChannel()
	s.f.Source.Channel.Problem = &protocol.SourceProblem{Reason: reason, Message: "broken"}
}

func reports(reason protocol.SourceReason) func(*testing.T, *scenario, role.Decision) {
	return func(t *testing.T, _ *scenario, d role.Decision) {
		t.Helper()
		has := slices.ContainsFunc(d.Following.Problems, func(p protocol.SourceProblem) bool { return p.Reason == reason })
		if !has || d.Following.Completed != "" || !d.ReadOnlyPrimary {
			t.Errorf("%+v, want a leading primary with %s", d.Following, reason)
		}
	}
}

func completes(t *testing.T, s *scenario, d role.Decision) {
	t.Helper()
	if d.Following.Completed != s.i.Replica.Attempt {
		t.Errorf("not completed: %+v", d.Following)
	}
}

func leading(want bool) func(*testing.T, *scenario, role.Decision) {
	return func(t *testing.T, _ *scenario, d role.Decision) {
		t.Helper()
		if d.ReadOnlyPrimary != want || want && d.Role != role.Primary {
			t.Errorf("role %s, read-only primary %t", d.Role, d.ReadOnlyPrimary)
		}
	}
}

func TestReplicaClusterPrimaryStaysReadOnly(t *testing.T) {
	following := func(s *scenario) { s.i.Replica = &role.ReplicaIntent{State: api.ReplicaFollowing} }
	runCases(t, []ruleCase{
		{"it leads instead of becoming writable", promoted, following, role.Lead, leading(true)},
		{"only on a live read", promoted, func(s *scenario) { following(s); s.i.Live = false }, role.Confirm, leading(false)},
		{"only after comparing with its replicas", promoted, func(s *scenario) { following(s); s.f.Peers = nil }, role.AskPeers, leading(false)},
		{"it rests while it streams", readOnlyPrimary, nil, role.Rest, leading(true)},
		{"a writable one is demoted", healthyPrimary, following, role.Demote, leading(false)},
		{"it neither acknowledges", readOnlyPrimary, func(s *scenario) { s.f.MySQL.SemiSync.ReplicaEnabled = true }, role.SemiSyncOff, nil},
		{"nor waits for acknowledgements", readOnlyPrimary, func(s *scenario) { s.f.MySQL.SemiSync.SourceEnabled = true }, role.SemiSyncOff, nil},
	})
}

func TestLockAndChannelEndBeforeTheLease(t *testing.T) {
	for name, cause := range map[string]func(*scenario){
		"a switchover": func(s *scenario) {
			s.i.Transition = &role.Transition{Attempt: "x2", Kind: role.Switchover, From: "b", To: "c", Generation: 5}
		},
		"a shutdown":      func(s *scenario) { s.f.ShuttingDown, s.f.StepDownDue = true, true },
		"fencing":         func(s *scenario) { s.i.Fenced = true },
		"a lost watchdog": func(s *scenario) { s.f.Lease.Unwatched = true },
	} {
		t.Run(name, func(t *testing.T) {
			runCases(t, []ruleCase{
				{"lock", readOnlyPrimary, func(s *scenario) { cause(s); s.f.Source.Locked = true }, role.DropHandover, leading(false)},
				{"channel", readOnlyPrimary, cause, role.StopSource, leading(false)},
				{"readers", readOnlyPrimary, func(s *scenario) { cause(s); s.stopChannel() }, role.Demote, leading(false)},
				{"lease", readOnlyPrimary, func(s *scenario) { cause(s); s.stopChannel(); s.demote() }, role.ReleaseLease, leading(false)},
			})
		})
	}
	runCases(t, []ruleCase{
		{"an expired lease stops the channel", readOnlyPrimary, func(s *scenario) { s.f.Lease.InForce = false }, role.StopSource, nil},
		{"a fenced server that cannot stop it is killed", readOnlyPrimary, func(s *scenario) { s.i.Fenced, s.f.ServerStuck = true, true }, role.KillServer, nil},
		{"a replica removes a cloned channel", healthyReplica, func(s *scenario) { s.f.Source = &role.SourceFacts{Channel: &role.Channel{}} }, role.RemoveSource, nil},
	})
}

func TestDemotionAndHandover(t *testing.T) {
	demoting := func(s *scenario) { s.i.Replica = &role.ReplicaIntent{State: api.ReplicaDemoting, Attempt: "d1"} }
	handover := func(s *scenario) { s.i.Replica.Handover, s.i.Replica.Final, s.i.Live = true, s.f.MySQL.Executed, true }
	runCases(t, []ruleCase{
		{"writes stop, and clients stay admitted", healthyPrimary, demoting, role.Demote, func(t *testing.T, _ *scenario, d role.Decision) {
			if !d.Step.Reads || !d.ReadOnlyPrimary {
				t.Errorf("%+v", d)
			}
		}},
		{"it completes with semi-sync still on", readOnlyPrimary, func(s *scenario) {
			demoting(s)
			s.f.Source.Channel, s.f.MySQL.SemiSync.SourceEnabled = nil, true
		}, role.Wait, completes},
		{"the lock is taken", readOnlyPrimary, handover, role.TakeHandover, nil},
		{"not on a cached Cluster", readOnlyPrimary, func(s *scenario) { handover(s); s.i.Live = false }, role.Confirm, nil},
		{"not without the final set", readOnlyPrimary, func(s *scenario) { handover(s); s.i.Replica.Final = s.set(uuidB + ":1") }, role.Rest, nil},
		{"it ends with the handover", readOnlyPrimary, func(s *scenario) { s.f.Source.Locked = true }, role.DropHandover, leading(true)},
		{"and before a promotion", clusterPromoting, func(s *scenario) { handover(s); s.f.Source.Locked = true }, role.DropHandover, nil},
	})
}

func TestChannelStartsOnlyAfterTheDivergenceCheck(t *testing.T) {
	failedOver := func(s *scenario) { s.source().ServerUUID, s.source().Executed = uuidOther, s.set(uuidA+":1-99") }
	runCases(t, []ruleCase{
		{"a stopped channel starts", readOnlyPrimary, (*scenario).stopChannel, role.StartSource, nil},
		{"not before a read", readOnlyPrimary, func(s *scenario) { s.stopChannel(); s.f.Source.Read = nil }, role.Wait, nil},
		{"not on an old read", readOnlyPrimary, func(s *scenario) { s.stopChannel(); s.f.Source.Read.Age = time.Minute }, role.Wait, nil},
		{"not before its pause is over", readOnlyPrimary, func(s *scenario) {
			s.breakChannel(api.ReasonSourcePurged)
			s.f.Source.StartDue = false
		}, role.Wait, reports(api.ReasonSourcePurged)},
		{"a new access is applied", readOnlyPrimary, func(s *scenario) { s.f.Source.Channel.Outdated = true }, role.StartSource, nil},
		{"but not one that fails", readOnlyPrimary, func(s *scenario) {
			s.f.Source.Channel.Outdated, s.f.Source.Problem = true, &protocol.SourceProblem{Reason: api.ReasonSourceAccessDenied, Message: "denied"}
		}, role.Wait, reports(api.ReasonSourceAccessDenied)},
		{"the source's new primary is followed, without what it lacks", readOnlyPrimary, func(s *scenario) {
			s.source().ServerUUID, s.f.Source.Channel.Received = uuidOther, s.set(uuidA+":1-101")
		}, role.StartSource, func(t *testing.T, _ *scenario, d role.Decision) {
			if !d.Step.Discard {
				t.Error("the relay log is kept")
			}
		}},
		{"a source's own transactions may arrive early", readOnlyPrimary, func(s *scenario) { s.source().Executed = s.set(uuidA + ":1-99") }, role.Rest, nil},
		{"a source that lost transactions stops the channel", readOnlyPrimary, failedOver, role.StopSource, reports(api.ReasonSourceDiverged)},
		{"which stays stopped", readOnlyPrimary, func(s *scenario) { failedOver(s); s.stopChannel() }, role.Wait, reports(api.ReasonSourceDiverged)},
		{"a source that could reuse lost GTIDs is not retried", readOnlyPrimary, func(s *scenario) {
			s.breakChannel(api.ReasonSourceDiverged)
		}, role.Wait, reports(api.ReasonSourceDiverged)},
	})
}

func TestClusterPromotionConditions(t *testing.T) {
	behind := func(s *scenario) { s.source().Executed = s.set(uuidA + ":1-101") }
	lacking := func(s *scenario) { s.source().Executed = s.set(uuidA + ":1-99") }
	runCases(t, []ruleCase{
		{"it completes", clusterPromoting, nil, role.Wait, completes},
		{"only with the channel stopped", clusterPromoting, func(s *scenario) { s.f.Source.Channel.Applying = true }, role.StopSource, nil},
		{"on a read of this attempt", clusterPromoting, func(s *scenario) { s.f.Source.Read.Attempt = "p0" }, role.Wait, reports(api.ReasonSourceNotChecked)},
		{"a writable source", clusterPromoting, func(s *scenario) { s.source().ReadOnly = false }, role.Wait, reports(api.ReasonSourceWritable)},
		{"a Cluster without the lock", clusterPromoting, func(s *scenario) { s.source().Managed = true }, role.Wait, reports(api.ReasonSourceNotDemoted)},
		{"one that hands over to another", clusterPromoting, func(s *scenario) { s.source().OtherSuccessor = true }, role.Wait, reports(api.ReasonSourceNotDemoted)},
		{"a Cluster with it", clusterPromoting, func(s *scenario) { s.source().Managed, s.source().HandsOver, s.source().Replicating = true, true, true }, role.Wait, completes},
		{"a replica", clusterPromoting, func(s *scenario) { s.source().Replicating = true }, role.Wait, reports(api.ReasonSourceNotDemoted)},
		{"an archive", clusterPromoting, func(s *scenario) { s.source().Archive = true }, role.Wait, reports(api.ReasonSourceUnverifiable)},
		{"an account that bypasses read_only", clusterPromoting, func(s *scenario) {
			behind(s)
			s.source().Obstacle = &protocol.SourceProblem{Reason: api.ReasonSourceWritable, Message: "why"}
		}, role.Wait, reports(api.ReasonSourceWritable)},
		{"an unfinished check", clusterPromoting, func(s *scenario) {
			s.source().Obstacle = &protocol.SourceProblem{Reason: api.ReasonSourceNotChecked, Message: "why"}
		}, role.Wait, reports(api.ReasonSourceNotChecked)},
		{"not a provider's writes", clusterPromoting, func(s *scenario) { behind(s); s.source().Settled = &s.f.MySQL.Executed }, role.Wait, completes},
		{"but all before them", clusterPromoting, func(s *scenario) { behind(s); s.source().Settled = &s.source().Executed }, role.Wait, reports(api.ReasonApplyingBacklog)},
		{"a backlog", clusterPromoting, behind, role.Wait, reports(api.ReasonApplyingBacklog)},
		{"a delay", clusterPromoting, func(s *scenario) { behind(s); s.i.Replica.Delay = time.Hour }, role.Wait, reports(api.ReasonApplyDelayed)},
		{"transactions that the source lacks", clusterPromoting, lacking, role.Wait, reports(api.ReasonSourceDiverged)},
		{"unless they precede the demotion", clusterPromoting, func(s *scenario) { lacking(s); s.i.Replica.Final = s.f.MySQL.Executed }, role.Wait, completes},
		{"a lost final set", clusterPromoting, func(s *scenario) { s.i.Replica.Final = s.set(uuidB + ":1") }, role.Wait, reports(api.ReasonSourceUnverifiable)},
	})
}

func TestForcedPromotionAppliesWhatItCanGet(t *testing.T) {
	backlog := func(s *scenario) { s.f.Source.Channel.Received = s.set(uuidA + ":1-101") }
	reachable := func(goal string) func(*scenario) {
		return func(s *scenario) { s.f.Source.Problem, s.f.Source.Goal.Executed = nil, new(s.set(uuidA+goal)) }
	}
	runCases(t, []ruleCase{
		{"without a source it completes", forced, nil, role.Wait, completes},
		{"after one attempt to read it", forced, func(s *scenario) { s.f.Source.Goal = nil }, role.Wait, reports(api.ReasonSourceNotChecked)},
		{"the relay log is applied", forced, backlog, role.DrainSource, nil},
		{"to its end", forced, func(s *scenario) { backlog(s); s.f.Source.Channel.Applying = true }, role.Wait, reports(api.ReasonApplyingBacklog)},
		{"unless the applier fails", forced, func(s *scenario) { backlog(s); s.f.Source.Channel.ApplierFailed = true }, role.Wait, completes},
		{"or the delay holds it back", forced, func(s *scenario) { backlog(s); s.f.Source.Channel.Applying, s.f.Source.Channel.Delayed = true, true }, role.StopSource, nil},
		{"a removed delay does not", forced, func(s *scenario) {
			backlog(s)
			c := s.f.Source.Channel
			c.Applying, c.Delayed, c.Delay = true, true, time.Hour
		}, role.DrainSource, nil},
		{"a reachable source is followed", forced, reachable(":1-101"), role.StartSource, nil},
		{"up to its set at one read", forced, func(s *scenario) { reachable(":1-100")(s); backlog(s) }, role.Wait, completes},
		{"completion is final", forced, func(s *scenario) { reachable(":1-101")(s); s.f.Source.Completed = "p1" }, role.Wait, completes},
	})
}

func TestPromotedClusterBecomesWritable(t *testing.T) {
	recorded := func(s *scenario) {
		s.i.Replica = &role.ReplicaIntent{State: api.ReplicaPromoted, Promoted: s.f.MySQL.Executed}
		s.f.Peers, s.i.Live = &role.Peers{SinceLease: true}, true
	}
	runCases(t, []ruleCase{
		{"and leads until then", clusterPromoting, recorded, role.OpenWrites, leading(true)},
		{"not with a running channel", readOnlyPrimary, recorded, role.StopSource, leading(true)},
		{"not below its floor", clusterPromoting, func(s *scenario) { recorded(s); s.demote(); s.i.Replica.Promoted = s.set(uuidA + ":1-101") }, role.ReleaseLease, leading(false)},
		{"then the channel is removed", healthyPrimary, func(s *scenario) { s.f.Source = &role.SourceFacts{Channel: &role.Channel{}} }, role.RemoveSource, nil},
	})
}

func TestInstanceAheadOfItsPrimaryIsNotErrant(t *testing.T) {
	for name, c := range map[string]struct {
		source *protocol.SourceState
		errant string
	}{
		"the source is unknown":             {nil, ""},
		"the source has it":                 {&protocol.SourceState{ServerUUID: uuidOther, Executed: set(t, uuidA+":1-100")}, ""},
		"the source is about to execute it": {&protocol.SourceState{ServerUUID: uuidA, Executed: set(t, uuidA+":1-95")}, ""},
		"a read-only source proves nothing": {&protocol.SourceState{ServerUUID: uuidOther, ReadOnly: true}, ""},
		"the source has lost some":          {&protocol.SourceState{ServerUUID: uuidOther, Executed: set(t, uuidA+":1-95")}, uuidA + ":96-100"},
	} {
		s := healthyReplica(t)
		s.i.Replica, s.f.MySQL.Replication = &role.ReplicaIntent{State: api.ReplicaFollowing}, nil
		s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", ServerUUID: "a", Generation: 3, Executed: s.set(uuidA + ":1-90"), Source: c.source}}}
		if d := role.Decide(s.f, s.i); d.Step.Kind != role.Wait || !d.Errant.Equal(s.set(c.errant)) {
			t.Errorf("%s: %q with errant %s", name, d.Step.Kind, d.Errant)
		}
	}
}

func TestReadIsEvidenceOnlyIfItBeganAfterTheLockWasDropped(t *testing.T) {
	for name, c := range map[string]struct {
		atBegin, afterwards func(*role.SourceObservation, *role.ReplicaIntent)
		want                api.ReplicaAttempt
	}{
		"nothing changes":      {want: "p1"},
		"the lock was held":    {atBegin: func(o *role.SourceObservation, _ *role.ReplicaIntent) { o.Locked = true }},
		"it was not promoting": {atBegin: func(_ *role.SourceObservation, r *role.ReplicaIntent) { r.State = api.ReplicaFollowing }},
		"another attempt":      {atBegin: func(_ *role.SourceObservation, r *role.ReplicaIntent) { r.Attempt = "p0" }},
		"another access":       {afterwards: func(o *role.SourceObservation, _ *role.ReplicaIntent) { o.Access = "2" }},
		"another lease":        {afterwards: func(o *role.SourceObservation, _ *role.ReplicaIntent) { o.Term.Acquired++ }},
	} {
		var memory role.SourceMemory
		pass := func(alter func(*role.SourceObservation, *role.ReplicaIntent)) *role.SourceFacts {
			o, r := role.SourceObservation{Access: "1"}, &role.ReplicaIntent{State: api.ReplicaPromoting, Attempt: "p1"}
			if alter != nil {
				alter(&o, r)
			}
			defer memory.Decided(role.Decision{ReadOnlyPrimary: true}, 0)
			return memory.Facts(o, r)
		}
		pass(c.atBegin)
		pass(c.atBegin)
		ticket, polls := memory.BeginRead(0)
		pass(c.afterwards)
		memory.EndRead(ticket, protocol.SourceState{ReadOnly: true}, nil)
		var got api.ReplicaAttempt
		if read := pass(c.afterwards).Read; read != nil {
			got = read.Attempt
		}
		if !polls || got != c.want || memory.ReadDue() != (c.want == "") {
			t.Errorf("%s: evidence for %q, another read due: %t", name, got, memory.ReadDue())
		}
	}
}

func TestRejectedLoginsAreRetriedSlowlyUntilTheAccessChanges(t *testing.T) {
	for reason, slow := range map[protocol.SourceReason]bool{
		api.ReasonSourceTLS: true, api.ReasonSourceAccessDenied: true, api.ReasonSourceUnreachable: false,
	} {
		var memory role.SourceMemory
		replica := &role.ReplicaIntent{State: api.ReplicaPromoting, Attempt: "p1"}
		memory.Decided(role.Decision{ReadOnlyPrimary: true}, 0)
		memory.Facts(role.SourceObservation{Access: "1"}, replica)
		for range 50 {
			ticket, _ := memory.BeginRead(0)
			memory.EndRead(ticket, protocol.SourceState{}, &protocol.SourceProblem{Reason: reason})
		}
		if pause := memory.ReadPause(); (pause > time.Second) != slow || pause > time.Minute {
			t.Errorf("%s: a pause of %s", reason, pause)
		}
		memory.Facts(role.SourceObservation{Access: "2"}, replica)
		if !memory.ReadDue() || memory.ReadPause() > time.Second {
			t.Errorf("%s: a new access waits for %s", reason, memory.ReadPause())
		}
	}
}

func TestLongWaitForAWritableSourceIsPolledSlowly(t *testing.T) {
	var memory role.SourceMemory
	memory.Decided(role.Decision{ReadOnlyPrimary: true}, 0)
	for _, c := range []struct {
		at       time.Duration
		attempt  api.ReplicaAttempt
		readOnly bool
		want     time.Duration
	}{
		{time.Hour, "p1", false, 50 * time.Millisecond},
		{time.Hour + 59*time.Second, "p1", false, 50 * time.Millisecond},
		{time.Hour + time.Minute, "p1", false, 250 * time.Millisecond},
		{2 * time.Hour, "p1", true, 50 * time.Millisecond},
		{3 * time.Hour, "p1", false, 250 * time.Millisecond},
		{4 * time.Hour, "p2", false, 50 * time.Millisecond},
	} {
		memory.Facts(role.SourceObservation{Now: c.at}, &role.ReplicaIntent{State: api.ReplicaPromoting, Attempt: c.attempt})
		ticket, _ := memory.BeginRead(c.at)
		memory.EndRead(ticket, protocol.SourceState{ReadOnly: c.readOnly}, nil)
		if got := memory.ReadPause(); got != c.want {
			t.Errorf("%+v: a pause of %s", c, got)
		}
	}
}
