package replicacluster_test

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// with applies a change to a world.
func with(w *World, change func(*World)) *World {
	change(w)
	return w
}

// seeding is a replica cluster whose first instance reports this progress.
func seeding(pr protocol.Provision) *World {
	w := NewCluster().WantReplica(true)
	w.Settle()
	w.NewAttempt, w.Instances = "attempt-next", Initializing().Instances
	w.Inst(1).Report.Provision = &pr
	return w.WantReplica(true)
}

func TestStateFollowsTheSpecAndThePrimary(t *testing.T) {
	for _, c := range []struct {
		name   string
		world  *World
		state  api.ReplicaState
		reason string
		check  Check
	}{
		{"an ordinary Cluster", Healthy(), "", "", HasPhase(api.PhaseReady, api.ReasonHealthy)},
		{"a new replica cluster", NewCluster().WantReplica(true), api.ReplicaSeeding, api.ReasonSeeding, HasCause(api.CauseBootstrap)},
		{"a new Cluster with enabled false", NewCluster().WantReplica(false), "", "", HasCause(api.CauseBootstrap)},
		{"seeding goes on with enabled false", seeding(protocol.Provision{Step: protocol.StepDumping}).WantReplica(false), api.ReplicaSeeding, api.ReasonSeeding, nil},
		{"a copy fails", seeding(protocol.Provision{Step: protocol.StepDumping, LastError: "disk full"}), api.ReplicaSeeding, api.ReasonSeedingFailed, HasMessage("disk full")},
		{"the first instance is the primary", with(Standby(), func(w *World) { w.Cluster.Status.Replica.State = api.ReplicaSeeding }), api.ReplicaFollowing, api.ReasonFollowing, nil},
		{"following", Standby(), api.ReplicaFollowing, api.ReasonFollowing, HasPhase(api.PhaseReady, api.ReasonHealthy, "read-only", "east")},
		{
			"the dump left something out", with(Standby(), func(w *World) { w.Inst(1).Report.Recovered = &protocol.Recovered{Warning: "shop@%"} }),
			api.ReplicaFollowing, api.ReasonFollowing, HasPhase(api.PhaseReady, api.ReasonHealthy, "shop@%"),
		},
		{"the source is not read yet", with(Standby(), func(w *World) { w.Following().Source = nil }), api.ReplicaFollowing, api.ReasonSourceNotChecked, nil},
		{
			"the source is lost", Standby().SourceProblem(api.ReasonSourceUnreachable, "no route"), api.ReplicaFollowing, api.ReasonSourceUnreachable,
			All(HasCode("PrimaryHealthy"), HasPhase(api.PhaseDegraded, api.ReasonSourceUnreachable, "no route")),
		},
		{
			"a Secret is missing", with(Standby(), func(w *World) { w.Following().Streaming = false }).FailCondition(api.ConditionSourceSecretsReady, api.ReasonSourceSecretInvalid, "no key"),
			api.ReplicaFollowing, api.ReasonSourceSecretInvalid, HasMessage("no key"),
		},
		{
			"the password changes in a handover", with(Promoting().SourceProblem(api.ReasonSourceAccessDenied, "denied"), func(w *World) {
				w.Cluster.Status.Replica.Handover, w.Following().Source = true, nil
			}), api.ReplicaPromoting, api.ReasonSourceAccessDenied, HasMessage("restore the former one"),
		},
		{"a promotion starts", Standby().WantReplica(false), api.ReplicaPromoting, api.ReasonSourceNotChecked, HasPhase(api.PhaseSwitchover, api.ReasonSourceNotChecked)},
		{
			"the source is writable", Promoting().SourceProblem(api.ReasonSourceWritable, "set read_only"), api.ReplicaPromoting, api.ReasonSourceWritable,
			HasPhase(api.PhaseBlocked, api.ReasonSourceWritable, "set read_only", "--force"),
		},
		{"a backlog", Promoting().SourceProblem(api.ReasonApplyingBacklog, ""), api.ReplicaPromoting, api.ReasonApplyingBacklog, HasPhase(api.PhaseSwitchover, api.ReasonApplyingBacklog)},
		{"a promotion completes", Promoting().Complete(), api.ReplicaPromoted, "", All(HasEvent(api.EventClusterPromoted), HasPhase(api.PhaseSwitchover, api.ReasonNoPrimary))},
		{"a cancellation beats the completion", Promoting().Complete().WantReplica(true), api.ReplicaFollowing, api.ReasonSourceNotChecked, HasNoEvent(api.EventClusterPromoted)},
		{"a demotion starts", demotionRequested(nil), api.ReplicaDemoting, api.ReasonDemoting, HasPhase(api.PhaseSwitchover, api.ReasonDemoting)},
		{"a demotion completes", Demoting().Complete(), api.ReplicaFollowing, api.ReasonSourceNotChecked, HasEvent(api.EventClusterDemoted)},
		{"a demotion is cancelled", Demoting().Complete().WantReplica(false), "", "", HasPhase(api.PhaseSwitchover, api.ReasonNoPrimary)},
		{"a later demotion is cancelled", with(Demoting().WantReplica(false), func(w *World) { w.Cluster.Status.Replica.PromotedGeneration = 2 }), api.ReplicaPromoted, "", nil},
		{"no demotion without a source", with(Healthy().WantReplica(true), func(w *World) { w.Cluster.Spec.ExternalClusters = nil }), "", api.ReasonInvalid, HasPhase(api.PhaseBlocked, api.ReasonInvalid)},
		{"spec.replica is removed", with(Standby(), func(w *World) { w.Cluster.Spec.Replica = nil }), api.ReplicaFollowing, api.ReasonInvalid, HasPhase(api.PhaseBlocked, api.ReasonInvalid, "east")},
		{"it is removed in a demotion", with(Demoting(), func(w *World) { w.Cluster.Spec.Replica = nil }), api.ReplicaDemoting, api.ReasonInvalid, nil},
		{"the source is removed in a promotion", with(Promoting().Complete(), func(w *World) { w.Cluster.Spec.ExternalClusters = nil }), api.ReplicaPromoting, api.ReasonInvalid, nil},
		{
			"the primary is writable", with(Standby(), func(w *World) { w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = false, false }),
			api.ReplicaFollowing, api.ReasonConfigurationNotApplied, HasPhase(api.PhaseDegraded, api.ReasonConfigurationNotApplied),
		},
		{"the status is lost", StatusLost().WantReplica(true), api.ReplicaFollowing, api.ReasonSourceNotChecked, HasCause(api.CauseStatusLost)},
		{"it is lost with enabled false", StatusLost().WantReplica(false), api.ReplicaPromoting, api.ReasonSourceNotChecked, HasCause(api.CauseStatusLost)},
		{"it is lost, and the primary still follows", StatusLost().WantReplica(true).ReadOnlyPrimary(1), api.ReplicaFollowing, api.ReasonSourceNotChecked, HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused)},
		{
			"it is lost, and then all volumes", with(NewCluster().WantReplica(true), func(w *World) { w.Cluster.Status.Replica = &api.ReplicaStatus{State: api.ReplicaFollowing} }),
			api.ReplicaSeeding, api.ReasonSeeding, nil,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := c.world.Decide()
			Want(t, d, HasReplicaState(c.state), HasReplicaReason(c.reason), c.check)
			c.world.Commit(d)
			c.world.NewAttempt = "attempt-again"
			if again := c.world.Decide(); !equality.Semantic.DeepEqual(again.Status.Replica, d.Status.Replica) {
				t.Errorf("the next pass changes %+v to %+v", d.Status.Replica, again.Status.Replica)
			}
		})
	}
}

func TestOnlyTheCurrentPrimaryCompletesAnAttempt(t *testing.T) {
	for name, change := range map[string]func(*World){
		"an earlier attempt":    func(w *World) { w.Following().Completed = "attempt-old" },
		"an earlier generation": func(w *World) { w.Inst(1).Report.Role.Generation-- },
		"a transition":          func(w *World) { w.StartTransition(api.TransitionSwitchover, "c1-2") },
		"a commit in flight":    func(w *World) { w.Inst(1).Report.MySQL.ReadOnly = false },
		"a replica":             func(w *World) { w.Inst(2).Report.Following, w.Inst(1).Report.Following = w.Following(), nil },
	} {
		t.Run(name, func(t *testing.T) {
			Want(t, with(Promoting().Complete(), change).Decide(), HasReplicaState(api.ReplicaPromoting))
			Want(t, with(Demoting().Complete(), change).Decide(), HasReplicaState(api.ReplicaDemoting))
		})
	}
}

func TestCompletionRecordsThePrimarysTransactions(t *testing.T) {
	want := GTIDs("1:1-120").String()
	w := Demoting().Holds(1, "1:1-120", "").Complete()
	w.Settle()
	if r := w.Cluster.Status.Replica; r.FinalGTIDSet != want || !r.Handover || r.Attempt != "" {
		t.Errorf("demoted: %+v", r)
	}
	w.WantReplica(false).Settle()
	w.Complete().Settle()
	if r := w.Cluster.Status.Replica; r.PromotedGTIDSet != want || r.PromotedGeneration != 3 || r.FinalGTIDSet != "" || r.Handover || r.Attempt != "" {
		t.Errorf("promoted: %+v", r)
	}
}

func TestSeedingReportsEveryProblemOfTheSource(t *testing.T) {
	problems := protocol.SourceProblems{{Reason: api.ReasonSourceGTIDsOff, Message: "SET gtid_mode"}, {Reason: api.ReasonSourceEngines, Message: "ALTER TABLE t"}}
	d := seeding(protocol.Provision{Step: protocol.StepCheckingSource, LastError: "refused", Source: &problems}).Decide()
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonSourceGTIDsOff, "SET gtid_mode", "ALTER TABLE t"), HasReplicaReason(api.ReasonSourceGTIDsOff, "SET gtid_mode", "ALTER TABLE t"))
	if err := Mentions(d.Status.Replica.LastError, "ALTER TABLE t"); err != nil {
		t.Error(err)
	}
	d = seeding(protocol.Provision{Step: protocol.StepDumping, Percent: 47}).Decide()
	if got, want := *d.Status.Replica.Seeding, (api.SeedingStatus{Method: api.SeedClone, Step: protocol.StepDumping, Percent: 40}); got != want {
		t.Errorf("seeding %+v, want %+v", got, want)
	}
}

func TestHandoverLastsUntilTheSourceIsWritable(t *testing.T) {
	for _, c := range []struct {
		name         string
		source       protocol.SourceState
		age          time.Duration
		before, want bool
	}{
		{"the source hands over", protocol.SourceState{ReadOnly: true, HandsOver: true}, 0, false, true},
		{"a former source did", protocol.SourceState{Name: "north", ReadOnly: true, HandsOver: true}, 0, false, false},
		{"it hands over to another Cluster", protocol.SourceState{ReadOnly: true, OtherSuccessor: true}, 0, false, false},
		{"it is only read-only", protocol.SourceState{ReadOnly: true}, 0, false, false},
		{"it is being promoted", protocol.SourceState{ReadOnly: true}, 0, true, true},
		{"it is writable", protocol.SourceState{}, 0, true, false},
		{"it was writable before the demotion", protocol.SourceState{}, 2 * time.Hour, true, true},
		{"it is an archive", protocol.SourceState{Archive: true}, 0, true, true},
	} {
		w := Standby()
		w.Cluster.Status.Replica.Handover = c.before
		w.Following().Source, w.Following().SourceAgeMillis = &c.source, c.age.Milliseconds()
		if d := w.Decide(); d.Status.Replica.Handover != c.want || d.Status.RoutesWrites() != c.want {
			t.Errorf("%s: %+v", c.name, d.Status.Replica)
		}
	}
}

func TestAnotherSourceEndsTheHandover(t *testing.T) {
	w := Standby()
	w.Cluster.Status.Replica.Handover, w.Cluster.Status.Replica.Source = true, "north"
	w.Following().Source = &protocol.SourceState{Name: "north", ReadOnly: true, HandsOver: true}
	if r := w.Decide().Status.Replica; r.Handover || r.Source != w.Cluster.Spec.Replica.Source {
		t.Errorf("%+v", r)
	}
}

func TestProgressIsRecordedPeriodically(t *testing.T) {
	w := Standby()
	w.Now = Now.Add(time.Hour)
	if d := w.Decide(); !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) {
		t.Errorf("an idle standby writes its status: %+v", d.Status.Replica)
	}
	w.Following().Source.Executed, w.Following().LagMillis = GTIDs("1:1-100, 4:1-7"), new(int64(12_000))
	if r := w.Decide().Status.Replica; *r.MissingTransactions != 7 || r.MissingGTIDSet != GTIDs("4:1-7").String() || *r.LagSeconds != 12 {
		t.Errorf("after the interval: %+v", r)
	}
	w.Now = Now.Add(time.Second)
	if r := w.Decide().Status.Replica; *r.MissingTransactions != 0 {
		t.Errorf("within the interval: %+v", r)
	}
	if r := w.SourceProblem(api.ReasonSourceUnreachable, "no route").Decide().Status.Replica; *r.MissingTransactions != 7 || r.LastError == "" {
		t.Errorf("when the source is lost: %+v", r)
	}
}

func TestForceCountsOnlyForThePromotionThatItNames(t *testing.T) {
	for _, c := range []struct {
		name, value string
		world       *World
		forced      bool
	}{
		{"this promotion", "attempt-new", Promoting(), true},
		{"another promotion", "attempt-old", Promoting(), false},
		{"an empty value with the edit", "", Standby().WantReplica(false), false},
		{"a demotion", "attempt-new", Demoting(), false},
		{"an ordinary Cluster", "true", Healthy(), false},
	} {
		d := c.world.Annotate(api.AnnotationForcePromotion, c.value).Decide()
		forced, refused := d.Status.Replica != nil && d.Status.Replica.Forced, HasEvent(api.EventForcePromotionRefused)(d) == nil
		if forced != c.forced || refused == c.forced || !HasAction(d, plan.ClearForcePromotion) {
			t.Errorf("%s: forced %t, refused %t, actions %q", c.name, forced, refused, Actions(d))
		}
	}
	w := Promoting().Annotate(api.AnnotationForcePromotion, "attempt-new")
	if w.Apply(w.Decide()).WantReplica(true).Decide().Status.Replica.Forced {
		t.Error("a cancelled promotion stays forced")
	}
}

func TestForcedPromotionRecordsTheFreshestLoss(t *testing.T) {
	w := Promoting().Annotate(api.AnnotationForcePromotion, "attempt-new")
	w.Apply(w.Decide())
	w.Following().Source.Executed = GTIDs("1:1-100, 4:1-7")
	d := w.Holds(2, "1:1-100, 4:1-9", "").Complete().Decide()
	Want(t, d, HasReplicaState(api.ReplicaPromoted), HasEvent(api.EventPromotionForced, GTIDs("4:1-9").String()), HasNoEvent(api.EventClusterPromoted))
	if r := d.Status.Replica; !r.Forced || *r.MissingTransactions != 9 || r.SourceGTIDSet != GTIDs("1:1-100, 4:1-7").String() {
		t.Errorf("%+v", r)
	}
}

func TestPrimaryKeepsItsLabelsThroughACutover(t *testing.T) {
	promoted := Promoting().Complete()
	promoted.Settle()
	for _, w := range []*World{Demoting().ReadOnlyPrimary(1), promoted} {
		w.Inst(1).Report.Role = protocol.Role{Name: api.RoleReplica, Generation: 3}
		d := w.Decide()
		Want(t, d, HasPhase(api.PhaseSwitchover, api.ReasonNoPrimary))
		WantActions(t, d)
	}
}

func TestPromotedPrimaryThatStaysReadOnlyIsReplaced(t *testing.T) {
	w := Promoting().Complete()
	w.Settle()
	w.Settle()
	w.Now = Now.Add(time.Minute)
	Want(t, w.Decide(), HasCode("PrimaryFailed"))
}

func TestStandbyIsOperatedLikeAnyCluster(t *testing.T) {
	w := Standby()
	w.Inst(1).Pod.Role, w.Inst(1).Pod.Routable = "", false
	if got := Actions(w.Decide()); !slices.Contains(got, `label Pod c1-1 "primary" true`) {
		t.Errorf("the primary is not labeled: %q", got)
	}
	w = Standby()
	w.Cluster.Spec.Instances = 4
	if names := w.Decide().Status.InstanceNames; len(names) != 4 {
		t.Errorf("no scale-up: %q", names)
	}
	w = Standby()
	w.Cluster.Status.TargetPrimary = "c1-2"
	WantTarget(t, w.Decide(), "c1-2")
	w = Standby()
	w.Inst(1).Pod.Terminating = true
	Want(t, w.Decide(), HasCause(api.CauseStopping))
	if d := Standby().OwnPVCs().Reinit("c1-3").Decide(); d.Status.Discarding("c1-3") == nil {
		t.Errorf("no re-clone: %s", d.Status.PhaseReason)
	}
	w = Standby().Annotate(api.AnnotationHibernation, "on")
	w.Settle()
	w.RemoveAnnotation(api.AnnotationHibernation).Settle()
	Want(t, w.Decide(), HasPhase(api.PhaseReady, api.ReasonHealthy))
}

func TestAdoptedVolumesOfAStandbyMayDifferByTheSourcesTransactions(t *testing.T) {
	for held, want := range map[string]string{"1:1-100, 4:1-5": "c1-2", "1:1-100, 2:1": ""} {
		w := StatusLost().WantReplica(true).Holds(2, held, "")
		w.Cluster.Status = api.ClusterStatus{InstanceNames: []string{"c1-1", "c1-2", "c1-3"}, AdoptedFrom: "earlier", Adoption: &api.AdoptionStatus{Primary: "c1-1"}}
		w.Lease = snapshot.Lease{Known: true}
		d := w.Decide()
		Want(t, d, HasReplicaState(api.ReplicaFollowing))
		WantTarget(t, d, want)
	}
}

func TestDemotionWaitsAMinuteForARollback(t *testing.T) {
	w := Demoting().BecomingReadOnly()
	w.Settle()
	w.Now = Now.Add(59 * time.Second)
	Want(t, w.Decide(), HasCode("PrimaryOpening"))
	w.Now = Now.Add(time.Minute)
	Want(t, w.Decide(), HasCode("PrimaryFailed"))
}
