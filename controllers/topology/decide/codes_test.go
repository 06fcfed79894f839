package decide_test

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/primary"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// Users search logs for these codes, so none may be renamed.
func TestRuleCodesAreStable(t *testing.T) {
	want := strings.Fields(`StatusLost NoPrimary Bootstrapping LossAccepted SwitchoverRunning FailoverRunning Hibernated
		PrimaryUpdating PrimaryStalled PrimaryFailed PrimaryUnreachable PrimaryFenced PrimaryOpening PrimaryStopping SwitchoverRequested PrimaryUnroutable
		PrimaryStorageFailed SwitchoverWaiting PrimaryCordoned PrimaryRestart Failback PrimaryHealthy

		NoSuchInstance BeingRemoved IsPrimary IsTargetPrimary Fenced ForeignVolume OnlyDisconnected PrimaryChanging
		NoCloneSource PrimaryUnhealthy OtherSeries CannotRecreate OtherDisruption ReplicaCatchingUp ReplicaAway NeededForAcks
		NeededForMajority

		VolumeUnchecked PrimaryLostCommits AheadOfPrimary TooManyAttempts Delay Hibernation Fencing OtherClone
		FaultUnconfirmed DamageAmbiguous`)
	var got []string
	for _, r := range primary.Rules {
		got = append(got, r.Code)
		if r.Does == "" || len(r.Does) > 110 {
			t.Errorf("%s needs a description of one line, has %q", r.Code, r.Does)
		}
	}
	for _, r := range lifecycle.ReinitRules {
		got = append(got, r.Code)
	}
	for _, r := range lifecycle.AutoReinitRules {
		got = append(got, r.Code)
	}
	if !slices.Equal(got, want) {
		t.Errorf("codes are %v, want %v", got, want)
	}
}

func TestDecisionAndExplanationCarryTheRuleCode(t *testing.T) {
	for _, s := range Situations {
		d := s.World().Decide()
		if n := slices.IndexFunc(primary.Rules, func(r primary.Rule) bool { return r.Name == d.Rule }); n >= 0 && primary.Rules[n].Code != d.Code {
			t.Errorf("rule %q has the code %q, want %q", d.Rule, d.Code, primary.Rules[n].Code)
		}
		if o := explain.Explain(s.World().Snapshot).Decision; o.Code == "" || o.Code != d.Code {
			t.Errorf("rule %q is explained with the code %q, want %q", d.Rule, o.Code, d.Code)
		}
	}
	w := Healthy()
	w.Cluster.DeletionTimestamp = &metav1.Time{Time: Now}
	if d := w.Decide(); d.Code != "ClusterDeleting" {
		t.Errorf("a Cluster that is being deleted has the code %q", d.Code)
	}
}
