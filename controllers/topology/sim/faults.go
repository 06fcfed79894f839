package sim

import (
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// FaultKind is a failure or an action of the user. Its value is its name in schedule files.
type FaultKind string

// The kinds of fault. Fault.A and Fault.B are the affected instances.
const (
	KillServer      FaultKind = "mysqld is killed"
	KillContainer   FaultKind = "the container is killed"
	StopContainer   FaultKind = "the container is told to end"
	CrashMachine    FaultKind = "the machine crashes"
	LoseMachine     FaultKind = "the machine is lost for good"
	PauseServer     FaultKind = "mysqld is paused"
	PauseManager    FaultKind = "the manager is paused"
	PauseWatchdog   FaultKind = "the watchdog is paused"
	PauseMachine    FaultKind = "the machine is paused"
	CutInstances    FaultKind = "two instances do not reach each other"
	CutOneWay       FaultKind = "nothing gets from one instance to another"
	CutOperator     FaultKind = "the operator and an instance do not reach each other"
	CutFromOperator FaultKind = "nothing gets from the operator to an instance"
	CutAPI          FaultKind = "an instance and the API server do not reach each other"
	CutFromAPI      FaultKind = "no answer gets from the API server to an instance"
	Isolate         FaultKind = "an instance reaches nobody"
	IsolatePod      FaultKind = "a Pod reaches nobody, and its machine everybody"
	HidePod         FaultKind = "a Pod reaches the other instances alone, and its machine everybody"
	APIOutage       FaultKind = "the API server is down"
	CutOperatorAPI  FaultKind = "the operator and the API server do not reach each other"
	KillOperator    FaultKind = "the operator is killed"
	ReplaceOperator FaultKind = "another operator takes over from one that stands still"
	PauseOperator   FaultKind = "the operator is paused"
	StaleInstance   FaultKind = "an instance's watches stand still"
	StaleOperator   FaultKind = "the operator's watches stand still"
	SlowInstance    FaultKind = "an instance's requests are late"
	SlowOperator    FaultKind = "the operator's requests are late"
	LossyInstance   FaultKind = "answers to an instance are lost"
	LossyOperator   FaultKind = "answers to the operator are lost"
	TardyInstance   FaultKind = "answers to an instance are late"
	TardyOperator   FaultKind = "answers to the operator are late"
	TwiceInstance   FaultKind = "an instance's requests arrive twice"
	TwiceOperator   FaultKind = "the operator's requests arrive twice"
	MakeReadOnly    FaultKind = "a person makes a server read-only"
	SlowApplier     FaultKind = "an instance applies slowly"
	SlowReceiver    FaultKind = "an instance receives late"
	FillVolume      FaultKind = "an instance's volume is full"
	HangDisk        FaultKind = "an instance's disk does not answer"
	TearDisk        FaultKind = "the machine crashes and its disk lost what it had confirmed"
	DeletePod       FaultKind = "a person deletes a Pod"
	ForceDelete     FaultKind = "a Pod is deleted by force and its processes go on"
	CollectPod      FaultKind = "an instance reaches nobody and its Pod is collected"
	AskSwitchover   FaultKind = "a person asks for a switchover"
	CancelAsked     FaultKind = "a person cancels the switchover"
	FenceInstance   FaultKind = "a person fences an instance"
	ScaleDown       FaultKind = "a person wants one instance less"
	ScaleUp         FaultKind = "a person wants one instance more"
	FlushTables     FaultKind = "a person flushes tables on a replica"
	ReplayLog       FaultKind = "a person replays another server's log through the primary"
	CordonNode      FaultKind = "an instance's node is cordoned"
	HurryCommits    FaultKind = "a person has commits wait for a second only"
	SwitchAcksOff   FaultKind = "a person switches semi-synchronous replication off"
	LoseWatchdog    FaultKind = "an instance has no watchdog"
	LosePlugins     FaultKind = "an instance's server has no plugins of semi-synchronous replication"
	MoveClock       FaultKind = "the date of a machine is set"
)

// Kinds are the faults that must be harmless in any combination. TearDisk is not among them. It is harmless alone,
// because the replicas show the server what it lost, but not if they are lost too.
var Kinds = []FaultKind{
	KillServer, KillContainer, StopContainer, CrashMachine, LoseMachine, PauseServer, PauseManager, PauseWatchdog, PauseMachine,
	CutInstances, CutOneWay, CutOperator, CutFromOperator, CutAPI, CutFromAPI, Isolate, APIOutage, CutOperatorAPI,
	KillOperator, PauseOperator, StaleInstance, StaleOperator, SlowInstance, SlowOperator, LossyInstance, LossyOperator, SlowApplier, SlowReceiver,
	DeletePod, AskSwitchover, CancelAsked, MakeReadOnly, MoveClock, FenceInstance, FillVolume, ScaleDown, ScaleUp, FlushTables, ReplayLog,
	ForceDelete, CollectPod, TardyInstance, TardyOperator, TwiceInstance, TwiceOperator, SwitchAcksOff, LoseWatchdog, LosePlugins, IsolatePod, HidePod,
	CordonNode, HurryCommits, ReplaceOperator, HangDisk,
}

// Fault is one fault, with its start and its duration.
type Fault struct {
	At, For time.Duration
	Kind    FaultKind
	A, B    int
	// Peer aims the fault at the other Cluster of a plan with a PeerCluster.
	Peer bool
}

// ofTwo reports whether the kind also affects instance B.
func (k FaultKind) ofTwo() bool { return k == CutInstances || k == CutOneWay || k == splitPeers }

func (f Fault) String() string {
	text := fmt.Sprintf("%s %s: %s", clock(f.At), name(f.A), f.Kind)
	if f.Peer {
		text = fmt.Sprintf("%s %s%s: %s", clock(f.At), peerPrefix, name(f.A), f.Kind)
	}
	if f.Kind.ofTwo() {
		text += " (" + name(f.B) + ")"
	}
	if f.For == ForGood {
		return text + ", for good"
	}
	return text + fmt.Sprintf(", for %s", f.For.Round(time.Millisecond))
}

// strike injects a fault and returns its repair; nil if it needs none.
func (w *World) strike(f Fault) (repair func()) {
	if f.A >= len(w.inst) {
		// The instance does not exist yet.
		return nil
	}
	w.say("FAULT", "%s (%s)", f.Kind, name(f.A))
	w.noteFlows()
	defer w.brokenFlows()
	if slices.Contains(heavyKinds, f.Kind) {
		return w.workHeavily(f)
	}
	if l, _ := lastingOf(f.Kind); l.strike != nil {
		return l.strike(w, f)
	}
	return w.strikeByKind(f)
}

func (w *World) strikeByKind(f Fault) (repair func()) {
	switch i := w.inst[f.A]; f.Kind {
	case KillServer:
		i.serverDied()
	case runShutdown:
		i.runShutdown()
	case cancelAsUser, cancelAsRoot:
		return w.startCancelling(f.Kind)
	case DamageFiles:
		i.damageFiles()
	case DamageRelayLog:
		i.damageRelayLog()
	case KillContainer:
		if i.mgr.p.alive {
			i.containerDied()
		}
	case CrashMachine, TearDisk, LoseMachine, LosePower:
		return w.strikeNode(f)
	case PauseServer, PauseManager, PauseWatchdog, PauseMachine, PauseOperator, delayPause:
		return w.strikePause(f)
	case KillOperator:
		w.op.p.kill()
		w.after(nil, min(f.For, 20*time.Second), w.startOperator)
	case ReplaceOperator:
		return w.replaceOperator()
	case FillVolume, HangDisk:
		i.srv.hangs = i.srv.hangs || f.Kind == HangDisk
		i.srv.fill()
		return func() { w.inst[f.A].srv.empty() }
	case ListNeverPromote:
		return w.listNeverPromote(f.A)
	case execGood, execSlow, execHanging, execCrashing:
		return w.offerBinary(f)
	case changeClass, revertClass, loseAtRetirement, acceptLoss, Hibernate, AdmitOutsider:
		return w.strikeOperation(f)
	case LoseWatchdog:
		return w.loseWatchdog(f.A)
	case LosePlugins:
		return w.losePlugins(f.A)
	case ForceDelete:
		return w.forceDelete(f.A)
	case CollectPod:
		return w.collect(f)
	case StopContainer, DeletePod, MakeReadOnly, AskSwitchover, CancelAsked, FenceInstance, MoveClock, ScaleDown, ScaleUp, FlushTables, ReplayLog, SwitchAcksOff, CordonNode, HurryCommits,
		ChangeFlush, ChangePod, ChangeDynamic, ChangeStatic, BreakPod, BreakParameters, RevertChange, RetryRollout:
		return w.userAction(f)
	default:
		return w.strikeNetwork(f)
	}
	return nil
}

// strikeOperation starts an operation on the whole Cluster, and returns the function that ends it, or nil.
func (w *World) strikeOperation(f Fault) func() {
	switch f.Kind {
	case loseAtRetirement:
		return w.loseAtRetirement(f.A)
	case acceptLoss:
		return w.acceptLoss(f.A)
	case Hibernate:
		return w.hibernate()
	case AdmitOutsider:
		return w.attachExternal(f.A)
	default:
		w.editClass(f)
		return nil
	}
}

// strikePause pauses a process or a machine, and returns the function that resumes it.
func (w *World) strikePause(f Fault) func() {
	if f.Kind == delayPause {
		return w.inst[f.A].delayPause()
	}
	switch f.Kind {
	case PauseServer:
		return w.pause(f.A, w.inst[f.A].srv.p)
	case PauseManager:
		return w.pauseManager(f.A)
	case PauseWatchdog:
		return w.pauseWatchdog(f.A)
	case PauseMachine:
		return w.pauseMachine(f.A)
	default:
		p := w.op.p
		p.paused = true
		return func() { w.resume(p) }
	}
}

// startOperator starts an operator process, possibly on a machine with another wall clock.
func (w *World) startOperator() {
	if w.chance(50) {
		w.nodes[w.op.p.node].wall = time.Duration(w.rng.Int64N(int64(6*time.Hour))) - 3*time.Hour
	}
	w.say("operator", "starts")
	w.op.boot()
}

// leadership is how long an operator must be stalled before another takes over.
const leadership = 15 * time.Second

// replaceOperator pauses the operator. If another has taken over when it resumes, it continues its work until it
// notices.
func (w *World) replaceOperator() func() {
	old := w.op
	if !old.p.alive || old.p.paused {
		return nil
	}
	old.p.paused = true
	w.after(nil, leadership, func() {
		if w.op == old && old.p.paused {
			w.op = newOperator(w)
			w.op.stale, w.op.attempts = old.stale, old.attempts+1000
			w.startOperator()
		}
	})
	return func() {
		w.resume(old.p)
		if w.op != old {
			w.after(old.p, w.between(0, 200*time.Millisecond), old.p.kill)
		}
	}
}

// userAction injects an action of the user.
func (w *World) userAction(f Fault) (repair func()) {
	i := w.inst[f.A]
	switch f.Kind {
	case StopContainer:
		i.stopContainer()
	case DeletePod:
		if p := w.api.pods[f.A]; p != nil {
			w.deletePod(f.A, p.uid)
		}
	case MakeReadOnly:
		if s := i.srv; s.accepting() && s.waiting == 0 && !s.stuck {
			s.readOnly = true
			i.mgr.noticed()
		}
	case AskSwitchover, CancelAsked:
		w.ask(f)
	case FenceInstance:
		w.fence(f.A, true)
		return func() { w.fence(f.A, false) }
	case ScaleDown:
		return w.scaleDown()
	case ScaleUp:
		w.scaleUp()
	case SwitchAcksOff:
		return w.switchAcksOff()
	case ChangeFlush:
		return w.changeFlush()
	case HurryCommits:
		return w.hurryCommits()
	case CordonNode:
		w.cordon(f.A, true)
		return func() { w.cordon(f.A, false) }
	case ChangePod, ChangeDynamic, ChangeStatic, BreakPod, BreakParameters, RevertChange, RetryRollout:
		w.changeSpec(f.Kind)
	case FlushTables:
		i.srv.flushTables()
	case ReplayLog:
		w.replay()
	case MoveClock:
		n := f.A
		if w.chance(25) {
			n = w.op.p.node
		}
		w.nodes[n].wall += time.Duration(w.rng.Int64N(int64(4*time.Hour))) - 2*time.Hour
	default:
		panic("unknown user action: " + string(f.Kind))
	}
	return nil
}

// ask writes targetPrimary, as the user does.
func (w *World) ask(f Fault) {
	st := w.api.cluster.c.Status.DeepCopy()
	to := name(f.A)
	if f.Kind == CancelAsked {
		to = st.CurrentPrimary
	}
	if st.TargetPrimary == to {
		return
	}
	st.TargetPrimary = to
	w.api.putCluster(w.api.cluster, st, "user")
}

// switchAcksOff disables semi-sync, which withdraws the guarantee for earlier commits too. The repair enables it again.
func (w *World) switchAcksOff() (repair func()) {
	if !w.api.cluster.c.SemiSyncEnabled() {
		return nil
	}
	w.specifyAcks(func(s *api.SemiSyncConfiguration) { s.Enabled = new(false) })
	w.led.withdraw(semiSyncTurnedOff)
	return func() { w.specifyAcks(func(s *api.SemiSyncConfiguration) { s.Enabled = new(true) }) }
}

// hurryCommits lowers the acknowledgement timeout to one second, also for commits that already wait. The repair
// restores it, except for commits that wait then.
func (w *World) hurryCommits() (repair func()) {
	const second = 1000
	was := w.api.cluster.c.Spec.MySQL.SemiSync.TimeoutMillis
	if was == second {
		return nil
	}
	w.specifyAcks(func(s *api.SemiSyncConfiguration) { s.TimeoutMillis = second })
	return func() { w.specifyAcks(func(s *api.SemiSyncConfiguration) { s.TimeoutMillis = was }) }
}

// specifyAcks changes mysql.semiSync.
func (w *World) specifyAcks(change func(*api.SemiSyncConfiguration)) {
	c := *w.api.cluster.c
	semiSync := *c.Spec.MySQL.SemiSync
	change(&semiSync)
	c.Spec.MySQL.SemiSync = &semiSync
	c.Generation++
	w.api.store(&c)
}

// cordon cordons or uncordons a node.
func (w *World) cordon(n int, on bool) {
	w.nodes[n].cordoned = on
	op := w.op
	w.watchEvent(op.p, w.net.operator, func() { op.sawNode(n, on) })
}

// member reports whether an instance belongs to the Cluster.
func (w *World) member(n int) bool {
	return slices.Contains(w.api.cluster.c.Status.InstanceNames, name(n))
}

// logsLocally reports whether the server is a replica that can log a transaction of its own now.
func (s *server) logsLocally() bool {
	return s.p.alive && s.ready && !s.p.paused && s.readOnly && !s.cannotWrite() && !s.sourceOn && s.w.api.cluster.c.Status.CurrentPrimary != name(s.n)
}

// flushTables creates an errant transaction that counts as data, like a FLUSH whose binary log is purged.
func (s *server) flushTables() {
	if !s.logsLocally() {
		return
	}
	if id, ok := s.w.fresh(); ok {
		s.w.led.strays[id] = max(s.w.t, 1) // zero means that it is not errant
		s.append(entry{id: id, source: s.id(), number: s.numbers(s.log)[s.id()] + 1})
		s.kick()
	}
}

// replay starts to replay another server's log through the primary. It does so only once: a second replay would repeat
// the same transactions, and the model would treat them as new.
func (w *World) replay() {
	if s := w.inst[w.primaryNow()].srv; w.replays == nil && s.accepting() {
		w.replays, w.replayBoot = s.p, s.p.boot
	}
}

// fence writes fencedInstances, as the operator does at the user's request.
func (w *World) fence(n int, on bool) {
	if !w.member(n) {
		return
	}
	st := w.api.cluster.c.Status.DeepCopy()
	st.FencedInstances = slices.DeleteFunc(st.FencedInstances, func(other string) bool { return other == name(n) })
	if on {
		st.FencedInstances = append(st.FencedInstances, name(n))
		slices.Sort(st.FencedInstances)
	}
	w.api.putCluster(w.api.cluster, st, "user")
}

func (w *World) pause(n int, p *proc) func() {
	if !p.alive || p.paused {
		return nil
	}
	p.paused = true
	boot := p.boot
	return func() {
		if p.boot == boot && p.paused && !w.nodes[n].paused {
			w.noteFlows()
			w.resume(p)
			w.resumeFlows()
		}
	}
}

// pauseManager pauses only the manager. Its probes fail, and the kubelet kills the container. The product does not
// tolerate a watchdog that is stalled at the same time, so the fault is then skipped.
func (w *World) pauseManager(n int) func() {
	i := w.inst[n]
	if i.exposed() {
		return nil
	}
	repair := w.pause(n, i.mgr.p)
	if repair == nil {
		return nil
	}
	boot := i.mgr.p.boot
	w.op.streamLost(i)
	w.after(i.kubelet, 2*time.Second, func() {
		if i.mgr.p.boot == boot && i.mgr.p.paused {
			i.status(func(p *podObject) { p.ready = false })
		}
	})
	w.after(i.kubelet, w.between(15*time.Second, 20*time.Second), func() {
		if i.mgr.p.boot == boot && i.mgr.p.paused {
			w.say(name(n), "the kubelet kills the container: the manager does not answer its probe")
			i.containerDied()
		}
	})
	return repair
}

// pauseWatchdog pauses the watchdog. The manager notices that it does not respond, and starts a new one.
func (w *World) pauseWatchdog(n int) func() {
	i := w.inst[n]
	if i.mgr.p.paused {
		return nil
	}
	repair := w.pause(n, i.watchdog)
	w.after(i.mgr.p, w.between(time.Second, 2*time.Second), func() {
		if i.watchdog.paused && !w.nodes[n].paused {
			i.guard()
			i.arm(i.killAt, i.armed)
		}
	})
	return repair
}

// pauseMachine pauses every process on a machine. Its clock keeps running.
func (w *World) pauseMachine(n int) func() {
	i, node := w.inst[n], &w.nodes[n]
	if node.down || node.paused {
		return nil
	}
	node.paused = true
	pods := w.on(n)
	var all []*proc
	for _, pod := range pods {
		all = append(all, pod.watchdog, pod.mgr.p, pod.srv.p)
	}
	all = append(all, i.kubelet)
	for _, p := range all {
		p.paused = true
	}
	w.silenced(n)
	w.gone(n)
	return func() {
		if !node.paused {
			return
		}
		w.noteFlows()
		node.paused, node.awake = false, w.t
		w.say(name(n), "the machine resumes")
		for _, p := range all {
			if p.paused {
				w.resume(p)
			}
		}
		for _, pod := range pods {
			if pod.watchdog.alive && !pod.watchdog.frozen {
				pod.watchdogFires()
			}
		}
		w.resumeFlows()
		w.rewatch(n)
	}
}
