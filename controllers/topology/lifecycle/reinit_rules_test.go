package lifecycle_test

import (
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestReinitIsRefusedOnlyIfCommitsWouldBlock(t *testing.T) {
	d := Healthy().OwnPVCs().SemiSync(2, api.DurabilityPreferred).Reinit("c1-3").Decide()
	if !slices.Contains(Actions(d), "delete volume claim c1-3") {
		t.Errorf("preferred durability continues with one replica: %q", Events(d))
	}
	d = Healthy().OwnPVCs().SemiSync(2, api.DurabilityRequired).Reinit("c1-3").Decide()
	WantReinit(t, d, api.ReasonReinitRefused, "or lower spec.minSyncReplicas")
	// Admission refuses minSyncReplicas: 0 with semi-sync.
	WantReinit(t, Pair().OwnPVCs().Reinit("c1-2").Decide(), api.ReasonReinitRefused, "or remove enabled and dataDurability from spec.mysql.semiSync, so that the primary goes on alone")
}

func TestReinitRulesDelayOrRefuseARequest(t *testing.T) {
	const semiSync = 1
	covered := map[string]bool{}
	for _, tc := range []struct {
		code  string
		name  string
		world func() *World
		text  string
	}{
		{"NoSuchInstance", "c1-9", Healthy, "there is no such instance; the instances are c1-1, c1-2, c1-3"},
		{"BeingRemoved", "c1-3", func() *World { w := Healthy(); w.Cluster.Spec.Instances = 2; return w }, "kubectl cnmsql destroy c1 c1-3"},
		{"IsPrimary", "c1-1", Healthy, "promote another instance first (kubectl cnmsql promote c1 INSTANCE)"},
		{"IsPrimary", "c1-1", FailedPrimary, "it is the primary"},
		{"PrimaryUnhealthy", "c1-3", func() *World {
			w := Healthy()
			w.Inst(1).Pod.Terminating, w.Cluster.Spec.EnableSwitchoverOnDrain = true, new(false)
			return w
		}, "the Pod of the primary c1-1 is being stopped"},
		{"IsTargetPrimary", "c1-2", SwitchingOver, "retry after the promotion"},
		{"IsTargetPrimary", "c1-2", FailingOver, "retry after the promotion"},
		{"Fenced", "c1-3", func() *World { return Healthy().Fence(3).StopFenced(3) }, "kubectl cnmsql fence off c1 c1-3"},
		{"ForeignVolume", "c1-3", func() *World { w := Healthy().OwnPVCs(); w.Inst(3).Volumes[0].Ours = false; return w }, "PVC c1-3 is not owned by this Cluster"},
		{"OnlyDisconnected", "c1-3", func() *World { return Healthy().CannotConnect(3) }, "check the network path to port 3306"},
		{"PrimaryChanging", "c1-3", SwitchingOver, "a primary change is in progress"},
		{"PrimaryChanging", "c1-3", FailingOver, "a primary change is in progress"},
		{"NoCloneSource", "c1-3", Torn, "c1-3 may have the last copy of the data"},
		{"NoCloneSource", "c1-3", func() *World {
			w := Wiped()
			w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-2", "c1-3"}
			return w
		}, "none is expected"},
		{"PrimaryUnhealthy", "c1-3", func() *World { return Healthy().LosePod(1) }, "the primary c1-1 is unhealthy (failed): its Pod is gone"},
		{"PrimaryUnhealthy", "c1-3", func() *World { w := Healthy(); w.Inst(1).Report = nil; return w }, "the primary c1-1 is unhealthy (unreachable)"},
		{"PrimaryUnhealthy", "c1-3", func() *World { return Healthy().DiskSpace(0, 1) }, "the primary c1-1 is unhealthy (cannot write)"},
		{"CannotRecreate", "c1-3", func() *World { w := Healthy(); w.SpecProblem = "spec.imageName: bad"; return w }, "the spec is invalid: spec.imageName: bad"},
		{"OtherSeries", "c1-3", func() *World {
			w := Healthy()
			w.Cluster.Spec.ImageName, w.Cluster.Status.ServerVersion = "mysql:9.7", "8.4.3"
			w.Inst(1).Report.Server.Version = "8.4.3"
			return w
		}, "cannot be cloned from the primary c1-1, which runs 8.4.3"},
		{"CannotRecreate", "c1-3", func() *World { w := Healthy(); w.NotReadyYet = "credentials"; return w }, "waiting for credentials"},
		{"CannotRecreate", "c1-3", func() *World { w := Healthy(); w.UnfitCertificates = "Secret x: tls.crt ended"; return w }, "other instances reject: Secret x"},
		{"CannotRecreate", "c1-3", func() *World { w := Healthy(); w.Inst(3).CertificateReady = false; return w }, "waiting for its certificate"},
		{"OtherDisruption", "c1-3", func() *World { w := Healthy(); w.Cluster.Status.Reinit = Discarding("c1-2"); return w }, "another Pod or PVC is being deleted"},
		{"NeededForMajority", "c1-3", func() *World { return Group(3).Offline(2).View(1, 1, 3).Fence(2) }, "which is no majority"},
		{"ReplicaCatchingUp", "c1-3", func() *World { return Healthy().Holds(2, "1:1-40", "1:41-60") }, "c1-2 has not caught up with the primary yet"},
		{"ReplicaAway", "c1-3", func() *World {
			w := Healthy().Holds(2, "1:1-100, 2:1", "")
			w.Cluster.Status.Reinit = Discarding("c1-2")
			w.Inst(2).Pod.Terminating = true
			w.Inst(2).Volumes[0].Terminating = true
			return w
		}, "c1-2 is not replicating from the primary yet"},
		{"ReplicaAway", "c1-3", func() *World { return Healthy().LosePod(2) }, "c1-2 is not replicating from the primary yet"},
		{"ReplicaAway", "c1-3", func() *World {
			w := Healthy()
			w.Inst(2).Report.MySQL, w.Inst(2).Report.Provision = nil, &protocol.Provision{Step: protocol.StepCloning}
			return w
		}, "c1-2 is not replicating from the primary yet"},
		{"NeededForAcks", "c1-3", func() *World {
			return Healthy().SemiSync(semiSync, api.DurabilityPreferred).Holds(2, "1:1-100, 2:1", "")
		}, "commits wait for 1 acknowledgement, and only 0 other replicas are available"},
	} {
		t.Run(tc.code+", "+tc.text, func(t *testing.T) {
			w := tc.world()
			for n := range w.Instances {
				if i := &w.Instances[n]; len(i.Volumes) == 1 && i.Volumes[0].UID == "" {
					i.Volumes[0].UID, i.Volumes[0].Ours = "claim-"+i.Name, tc.code != "ForeignVolume"
				}
			}
			d := w.Reinit(tc.name).Decide()
			for _, a := range d.Actions {
				if a.Kind == plan.DeleteVolume && a.Instance == tc.name {
					t.Errorf("actions %q", Actions(d))
				}
			}
			rule := lifecycle.ReinitRules[slices.IndexFunc(lifecycle.ReinitRules, func(r lifecycle.ReinitRule) bool { return r.Code == tc.code })]
			w.Apply(d)
			if refused := w.ReinitRequest() == ""; refused != rule.Refuses {
				t.Errorf("refused %t, want %t", refused, rule.Refuses)
			}
			if rule.Refuses {
				Want(t, d, HasEvent(api.EventReinitRefused, tc.name, tc.text))
				WantReinit(t, d, api.ReasonReinitRefused, tc.text)
				return
			}
			Want(t, d, HasMessage(tc.name+" is waiting to be re-cloned: "))
			if !strings.Contains(d.Status.PhaseReason, tc.text) {
				t.Errorf("the phase's reason lacks %q: %s", tc.text, d.Status.PhaseReason)
			}
			if len(w.Cluster.Status.Reinit) == 0 {
				WantReinit(t, d, api.ReasonReinitWaits, tc.text)
			}
		})
		covered[tc.code] = true
	}
	for _, r := range lifecycle.ReinitRules {
		if !covered[r.Code] {
			t.Errorf("no case covers the rule %q", r.Code)
		}
	}
}

// A replica that missed a password change gets the new one only with a new clone.
func TestReplicaThatIsDeniedAccessCanBeRecloned(t *testing.T) {
	w := Healthy().OwnPVCs().CannotConnect(2)
	w.Inst(2).Report.MySQL.Replication.IOErrno = 1045
	d := w.Decide()
	Want(t, d, HasMessage("c1-2 is denied access by the primary c1-1: Can't connect; if this persists, kubectl cnmsql reinit c1 c1-2 re-clones it"))
	w.Apply(d)
	WantActions(t, w.Reinit("c1-2").Decide(), "delete Pod c1-2", "delete volume claim c1-2")
}
