package main

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/chaos/plan"
	"cnmsql.co/operator/e2e/framework"
)

func theScene() *scene {
	return &scene{r: &runner{e: &framework.Environment{}}, primary: "c-2", replicas: []string{"c-1", "c-3"}, nodes: map[string]string{"c-1": "n1", "c-2": "n2", "c-3": "n3"}}
}

func TestEveryPlannedKindIsImplemented(t *testing.T) {
	for _, kind := range plan.All() {
		f := theScene().make(plan.Fault{Kind: kind, Target: plan.Primary})
		if _, missing := f.(unknown); f == nil || missing {
			t.Errorf("%s is %T", kind, f)
		}
	}
	if _, err := theScene().make(plan.Fault{Kind: "earthquake"}).begin(t.Context()); err == nil {
		t.Error("an earthquake was done")
	}
}

func TestTargetsAreInstancesAsTheyWereWhenTheRoundBegan(t *testing.T) {
	for target, want := range map[plan.Target]string{plan.Primary: "c-2", plan.First: "c-1", plan.Second: "c-3", plan.Everybody: ""} {
		if got := theScene().instance(target); got != want {
			t.Errorf("%s: %q, want %q", target, got, want)
		}
	}
	f, ok := theScene().make(plan.Fault{Kind: plan.CutPeers, Target: plan.Second}).(cut)
	if !ok || f.node != "n3" || f.side != "peers" {
		t.Errorf("%+v", f)
	}
}

func TestOnlyTheKnownKindsAreChosen(t *testing.T) {
	o := options{}
	if err := o.choose("kill-server,cut-api"); err != nil || len(o.kinds) != 2 {
		t.Errorf("%v, %v", o.kinds, err)
	}
	if err := o.choose("earthquake"); err == nil {
		t.Error("an earthquake was chosen")
	}
	if err := o.choose(""); err != nil || len(o.kinds) != len(plan.Original()) {
		t.Errorf("%v, %v", o.kinds, err)
	}
	o.flavor = framework.MariaDB(framework.NewestMariaDB)
	if err := o.choose(""); err != nil || !slices.Contains(o.kinds, plan.KillTogether) {
		t.Errorf("on MariaDB: %v, %v", o.kinds, err)
	}
}

func TestAGroupHasFaultsOfItsOwn(t *testing.T) {
	o := options{flavor: framework.MySQL()}
	if err := errors.Join(o.setMode("groupReplication"), o.choose("")); err != nil {
		t.Fatal(err)
	}
	for kind, want := range map[plan.Kind]bool{plan.KillTwo: true, plan.KillAll: true, plan.HangWatchdog: false} {
		if slices.Contains(o.kinds, kind) != want || slices.Contains(plan.ForMariaDB(), kind) == want {
			t.Errorf("%s: a group has %v, MariaDB %v", kind, o.kinds, plan.ForMariaDB())
		}
	}
	if err := o.choose("hang-watchdog"); err == nil {
		t.Error("hang-watchdog is accepted")
	}
	o.async = true
	if err := o.setMode("groupReplication"); err == nil {
		t.Error("-async is accepted")
	}
}

func TestFaultsThatKillSeveralServersHitTheRightOnes(t *testing.T) {
	for fault, want := range map[plan.Fault]string{
		{Kind: plan.KillTogether, Target: plan.Second}: "c-2 on n2, c-3 on n3",
		{Kind: plan.KillTwo, Target: plan.Primary}:     "c-2 on n2, c-1 on n1",
		{Kind: plan.KillTwo, Target: plan.First}:       "c-1 on n1, c-3 on n3",
		{Kind: plan.KillTwo, Target: plan.Second}:      "c-3 on n3, c-2 on n2",
		{Kind: plan.KillAll, Target: plan.Everybody}:   "c-2 on n2, c-1 on n1, c-3 on n3",
	} {
		f, _ := theScene().make(fault).(killTogether)
		var hit []string
		for _, k := range f {
			hit = append(hit, k.container.Pod+" on "+k.container.Node)
		}
		if got := strings.Join(hit, ", "); got != want {
			t.Errorf("%s hits %s, want %s", fault, got, want)
		}
	}
}

func TestRepairIgnoresOnlyAMissingTarget(t *testing.T) {
	if said, err := goneIsFine("", errors.New("…: no such container runs")); err != nil || said == "" {
		t.Errorf("%q, %v", said, err)
	}
	if _, err := goneIsFine("", errors.New("permission denied")); err == nil {
		t.Error("forgiven")
	}
}

func TestFaultsThatCouldNotBeDoneAreNotCountedAsDone(t *testing.T) {
	s := newSummary()
	s.add(&result{promotions: 1, outcomes: []*outcome{
		{fault: plan.Fault{Kind: plan.KillServer}, still: 3 * time.Second},
		{fault: plan.Fault{Kind: plan.DiskFull}, impossible: errNoLimit},
	}})
	s.add(&result{outcomes: []*outcome{{fault: plan.Fault{Kind: plan.KillServer}, still: time.Second}}})
	if s.faults != 2 || s.kinds[plan.DiskFull].done != 0 || s.kinds[plan.DiskFull].impossible != 1 {
		t.Errorf("%d, %+v", s.faults, s.kinds[plan.DiskFull])
	}
	if k := s.kinds[plan.KillServer]; k.done != 2 || k.solo != 1 || k.alone != time.Second || k.company != 3*time.Second {
		t.Errorf("%+v", k)
	}
}

func TestAViolationIsPrinted(t *testing.T) {
	var out bytes.Buffer
	(&result{from: "c-1", to: "c-2", promotions: 1, broken: errors.New("two writers\nanother"), outcomes: []*outcome{
		{fault: plan.Fault{Kind: plan.DiskFull, Target: plan.Primary}, instance: "c-1", impossible: errNoLimit},
	}}).print(&out)
	for _, want := range []string{"BROKEN: two writers", "BROKEN: another", "c-1 → c-2 in 1 promotion", "could not be injected"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %q in\n%s", want, out.String())
		}
	}
	if strings.Contains(out.String(), "missing 0") {
		t.Error("a broken round is praised")
	}
}

func TestOnlyAPlainRunDefaultsToTheProfile(t *testing.T) {
	for given, want := range map[string]bool{"flavor mode seed only": true, "async": false, "smallest": false, "fencing": false, "profile": false} {
		o := options{}
		if o.defaultToProfile(strings.Fields(given)); o.profile != want {
			t.Errorf("with the flags %s: profile is %t, want %t", given, o.profile, want)
		}
	}
}

func TestTheOnlyReplicaGetsTheFaultsOfOneReplica(t *testing.T) {
	o := options{instances: 2}
	for _, c := range []struct{ planned, want []plan.Fault }{
		{[]plan.Fault{{Kind: plan.KillNode, Target: plan.Second}}, []plan.Fault{{Kind: plan.KillNode, Target: plan.First}}},
		{
			[]plan.Fault{{Kind: plan.KillNode, Target: plan.Second}, {Kind: plan.CutAll, Target: plan.First}, {Kind: plan.CutAPI, Target: plan.Primary}},
			[]plan.Fault{{Kind: plan.CutAll, Target: plan.First}, {Kind: plan.CutAPI, Target: plan.Primary}},
		},
	} {
		if got := o.fit(plan.Round{Faults: c.planned}).Faults; !slices.Equal(got, c.want) {
			t.Errorf("%v on two instances: got %v, want %v", c.planned, got, c.want)
		}
	}
}

func TestOnlyAsyncTurnsSemiSyncOff(t *testing.T) {
	for _, o := range []options{{async: true}, {smallest: true}, {profile: true}, {}} {
		o.flavor, o.instances, o.fencing = framework.MySQL(), defaultInstances, api.FencingLease
		c := o.withReplication(o.cluster(client.ObjectKey{Name: "c"})).WithImplied()
		if c.SemiSyncEnabled() == o.async || c.MayGoAlone() != o.smallest {
			t.Errorf("async %t, smallest %t, profile %t: semi-sync is %t, and going on alone %t", o.async, o.smallest, o.profile, c.SemiSyncEnabled(), c.MayGoAlone())
		}
	}
}
