package sim

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// moveMutants each remove one guard of moves, of primaryUpdateMethod recreate, or of accept-loss.
var moveMutants = []Mutant{
	{Name: "a retired PVC is kept until the successor has its data", change: deleteRetiredAtOnce, config: Config{Moves: true, NoSpareNode: true}, scene: replicasMove},
	{Name: "a move keeps an instance with commits that the primary lacks", change: retireDiverged, config: Config{Moves: true, AckTimeout: 2, Preferred: true},
		scene: append([]Fault{{Kind: changeClass, At: 26 * time.Second}}, lapsedAndReplaced...)},
	{Name: "a move waits until the successor can use the backup store", change: skipStoreCheck, config: Config{Moves: true}, scene: replicasMove},
	{Name: "an instance gives up its node for its successor", change: keepNodes, config: Config{Moves: true, NoSpareNode: true}, scene: replicasMove},
	{Name: "the primary is awaited after all instances have stopped", change: forgetWaking, config: Config{Rollouts: true, RestartAll: true}, scene: changed(ChangePod)},
	{Name: "no more is lost than the user accepted", change: acceptEverything, scene: laggardAccepted},
	{Name: "an instance is not re-cloned after an accepted loss", change: keepChecked, config: Config{ReinitAfter: 1}, scene: laggardAccepted},
}

var (
	replicasMove = []Fault{{Kind: changeClass, A: 1, At: time.Second}}
	// In laggardAccepted, the user promotes c1-2 although c1-3 holds more.
	laggardAccepted = []Fault{
		{Kind: CutInstances, B: 1, At: 3 * time.Second, For: 10 * time.Second}, {Kind: LoseMachine, At: 8 * time.Second},
		{Kind: acceptLoss, A: 1, At: 9 * time.Second, For: 25 * time.Second},
	}
)

// deleteVolumes adds the deletion of an instance's PVCs to a decision.
func deleteVolumes(d *plan.Decision, i *snapshot.Instance) {
	for _, v := range i.Volumes {
		d.Actions = append(d.Actions, plan.Action{Kind: plan.DeleteVolume, Instance: i.Name, Volume: v.Name, VolumeUID: v.UID})
	}
}

func skipStoreCheck(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(withReports(s, func(r *protocol.Report) { r.StoreAccess = nil }))
	}
}

func deleteRetiredAtOnce(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		if step := stepOf(&d.Status); step != nil && step.Retiring != "" && !slices.Contains(d.Status.InstanceNames, step.Retiring) {
			deleteVolumes(&d, s.Instance(step.Retiring))
		}
		return d
	}
}

// retireDiverged removes a diverged instance that has an old PVC, as if the primary were its successor.
func retireDiverged(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		if st := &d.Status; len(st.DivergedInstances) > 0 && len(st.Storage.Data.OtherClass) > 0 {
			i := s.Instance(st.DivergedInstances[0])
			st.Storage.Step = &api.StorageStep{Instance: i.Name, Successor: st.CurrentPrimary, Retiring: i.Name, ClaimUIDs: st.Storage.Data.OtherClass}
			st.InstanceNames = slices.DeleteFunc(slices.Clone(st.InstanceNames), func(name string) bool { return name == i.Name })
			deleteVolumes(&d, i)
		}
		return d
	}
}

func keepNodes(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Storage.Crowded = nil
		return decide.Run(s)
	}
}

func forgetWaking(r *Rules) {
	withStatus(r, func(s *snapshot.Snapshot, st *api.ClusterStatus) {
		if !s.Cluster.Hibernated() {
			meta.RemoveStatusCondition(&st.Conditions, api.ConditionHibernated)
		}
	})
}

// acceptEverything reads every request as one that gives up all transactions of the first primary.
func acceptEverything(r *Rules) {
	withStatus(r, func(s *snapshot.Snapshot, _ *api.ClusterStatus) {
		if to, _, there := strings.Cut(s.Cluster.Annotations[api.AnnotationAcceptLoss], "="); there {
			s.Cluster.Annotations[api.AnnotationAcceptLoss] = to + "=" + uuid[0] + ":1-1000000"
		}
	})
}
