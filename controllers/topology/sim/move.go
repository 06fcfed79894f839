package sim

import (
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// The user's edits of spec.storage.storageClass. They need Config.Moves.
const (
	changeClass FaultKind = "the user changes the storage class"
	revertClass FaultKind = "the user reverts the storage class"
)

// loseAtRetirement waits until a move removes an instance, and then loses every member's machine but that of instance A.
const loseAtRetirement FaultKind = "the other machines are lost once a move removes an instance"

// volumeKinds are the faults of moves and of accepted losses. They are not in Kinds.
var volumeKinds = []FaultKind{changeClass, revertClass, loseAtRetirement, acceptLoss}

// moves is what the world knows of moves to other volumes.
type moves struct {
	// edits counts the changes of the class.
	edits int
	// nodes is how many Pods can be scheduled with Config.NoSpareNode. It grows with spec.instances.
	nodes int
	// atRetirement is a fault that waits for the removal of an instance.
	atRetirement func()
}

// classOf returns the storage class of a spec. It is empty before the first edit.
func classOf(c *api.Cluster) string {
	if class := c.Spec.Storage.Class(); class != nil {
		return *class
	}
	return ""
}

// editClass changes the storage class, or reverts it to the first one.
//
// Each replaced instance uses up one of the model's five names. So the first edit concerns only as many PVCs as names
// are left, from instance f.A on. The other PVCs count as having every class.
func (w *World) editClass(f Fault) {
	if !w.cfg.Moves || f.Kind == revertClass && w.moves.edits == 0 {
		return
	}
	if w.moves.edits == 0 {
		for k := range min(len(w.inst), MaxInstances-len(w.inst)) {
			w.pvcs[(f.A+k)%len(w.inst)].class = "class-0"
		}
	}
	w.moves.edits++
	class := "class-0"
	if f.Kind == changeClass {
		class = "class-" + strconv.Itoa(w.moves.edits)
	}
	w.editSpec(func(s *api.ClusterSpec) { s.Storage.StorageClass = &class })
	w.wakeOperator()
}

// wakeOperator delivers an edit of the Cluster that needs a pass.
func (w *World) wakeOperator() {
	op := w.op
	w.watchEvent(op.p, w.net.operator, func() {
		op.sawCluster(w.api.cluster)
		op.wake()
	})
}

// loseAtRetirement injects the fault of that name. The returned function ends its wait.
func (w *World) loseAtRetirement(survivor int) (repair func()) {
	w.moves.atRetirement = func() {
		for n := range w.inst {
			if n != survivor && w.member(n) {
				w.strike(Fault{Kind: LoseMachine, A: n})
			}
		}
	}
	return func() { w.moves.atRetirement = nil }
}

// moveWritten follows each write of the status.
func (w *World) moveWritten(before, after *api.Cluster) {
	w.addMachines(int(after.Status.LatestGeneratedNode))
	w.volumeCases.stops += oneIf(after.RestartsAll() && after.Hibernated() && !before.Hibernated())
	if strike := w.moves.atRetirement; strike != nil && stepOf(&after.Status) != nil && len(after.Status.InstanceNames) < len(before.Status.InstanceNames) {
		w.moves.atRetirement = nil
		w.after(nil, 0, strike)
	}
}

// hasOldClass reports whether an instance has a PVC of another class than this spec.
func (w *World) hasOldClass(c *api.Cluster, n int) bool {
	pvc := w.pvcs[n]
	return !pvc.gone && pvc.class != "" && pvc.class != classOf(c)
}

// showStorage models the part of package facts that compares the PVCs with the spec.
func (o *operator) showStorage(s *snapshot.Snapshot) {
	w, st := o.w, &s.Cluster.Status
	if !w.cfg.Moves {
		return
	}
	s.Storage = &snapshot.Storage{Data: api.AcceptedStorage{StorageClass: s.Cluster.Spec.Storage.Class()}}
	if st.LatestGeneratedNode >= MaxInstances {
		s.Storage.TooSmall = "the model has no name left" // only keeps a step from starting
	}
	for n, i := range s.Instances {
		if !slices.Contains(st.InstanceNames, i.Name) {
			continue
		}
		if w.hasOldClass(s.Cluster, n) {
			s.Storage.Data.OtherClass = append(s.Storage.Data.OtherClass, w.pvcs[n].uid(n))
		}
		if stepOf(st) != nil && o.pods[n] != nil && o.pods[n].unschedulable {
			s.Storage.Crowded = append(s.Storage.Crowded, i.Name)
		}
	}
}

// stepOf returns the step of a move; nil if there is none.
func stepOf(st *api.ClusterStatus) *api.StorageStep {
	if st.Storage == nil {
		return nil
	}
	return st.Storage.Step
}

// standIns is 1 while a move has added an instance beyond spec.instances, and otherwise 0.
func (w *World) standIns() int {
	s := stepOf(&w.api.cluster.c.Status)
	return oneIf(s != nil && w.member(ordinal(s.Instance)) && w.member(ordinal(s.Successor)))
}

// hasFreeNode reports whether another Pod can be scheduled.
func (w *World) hasFreeNode() bool {
	if !w.cfg.NoSpareNode {
		return true
	}
	w.moves.nodes = max(w.moves.nodes, w.cfg.Instances, int(w.api.cluster.c.Spec.Instances))
	used := 0
	for _, pod := range w.api.pods {
		used += oneIf(pod != nil && !pod.unscheduled)
	}
	return used < w.moves.nodes
}

// schedulesAtOnce reports whether a new Pod gets a node. If other Pods wait for one, it competes with them.
func (w *World) schedulesAtOnce() bool {
	return w.hasFreeNode() && !slices.ContainsFunc(w.inst, func(i *instance) bool { return w.unscheduled(i.n) })
}

// unscheduled reports whether an instance's Pod waits for a node.
func (w *World) unscheduled(n int) bool { return w.api.pods[n] != nil && w.api.pods[n].unscheduled }

// unscheduledTimeout is how long package facts waits before it reports a Pod as unschedulable.
const unscheduledTimeout = 5 * time.Second

// awaitNode queues a Pod for a node.
func (w *World) awaitNode(n int, uid string) {
	w.say(name(n), "no node fits the Pod")
	w.after(nil, unscheduledTimeout, func() {
		w.api.patchPod(n, uid, func(p *podObject) { p.unschedulable = p.unscheduled })
	})
	w.retryScheduling(n, uid)
}

// retryScheduling tries to schedule a Pod until it has a node. Pods compete for a free node in no fixed order.
func (w *World) retryScheduling(n int, uid string) {
	w.after(nil, w.between(100*time.Millisecond, 2*time.Second), func() {
		switch pod := w.api.pods[n]; {
		case pod == nil || pod.uid != uid:
		case pod.terminating:
			w.api.putPod(n, nil)
		case w.hasFreeNode() && !w.net.apiDown:
			w.say(name(n), "the Pod is scheduled")
			w.api.patchPod(n, uid, func(p *podObject) { p.unscheduled, p.unschedulable = false, false })
		default:
			w.retryScheduling(n, uid)
		}
	})
}
