package sim

import (
	"slices"

	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/internal/protocol"
)

// acks models the semisync reconciler (controllers/semisync), which manages the acknowledgement count. Its memory is
// lost with the operator.
type acks struct {
	loop
	memory semisync.Memory
}

// maxRereads is how often it rereads the Cluster after a conflict, before it must wait.
const maxRereads = 5

// wakeAcks wakes the semisync reconciler if the Cluster has semi-sync.
func (o *operator) wakeAcks() {
	if o.w.cfg.SemiSync > 0 {
		o.acks.wake()
	}
}

// concernsAcks reports whether two versions of a Cluster differ in anything that the acknowledgement count depends on.
func concernsAcks(a, b *api.Cluster) bool {
	s, t := &a.Status, &b.Status
	return a.SemiSyncEnabled() != b.SemiSyncEnabled() || s.CurrentPrimary != t.CurrentPrimary || s.CurrentPrimaryGeneration != t.CurrentPrimaryGeneration ||
		len(s.InstanceNames) != len(t.InstanceNames) || len(s.DivergedInstances) != len(t.DivergedInstances) ||
		len(s.FencedInstances) != len(t.FencedInstances) || s.Acknowledgements() != t.Acknowledgements() || s.AcksRaise() != t.AcksRaise() ||
		!slices.Equal(s.DownInstances, t.DownInstances) || !slices.Equal(s.NeverPromote, t.NeverPromote) ||
		s.LeavingInstance != t.LeavingInstance || (s.PendingTransition() == nil) != (t.PendingTransition() == nil)
}

// keepAcks is one pass: it observes, queries the instances if any is in doubt, and decides.
func (o *operator) keepAcks() {
	read := o.cluster
	if read == nil {
		o.acks.rest(0)
		return
	}
	doubted := o.acksFacts(read.c).Doubted()
	if len(doubted) == 0 {
		o.decideAcks(read, nil, nil, 0)
		return
	}
	o.askAll(semisync.AskTimeout, func(reports []*protocol.Report) {
		answers := map[string]*protocol.Report{}
		for i, r := range reports {
			answers[name(i)] = r
		}
		o.decideAcks(read, doubted, answers, 0)
	})
}

// decideAcks decides from this Cluster and, after a conflict, from the current one.
func (o *operator) decideAcks(read *stored, doubted []string, answers map[string]*protocol.Report, tries int) {
	f := o.acksFacts(read.c)
	f.Answered(doubted, answers)
	o.settleAcks(read, o.w.rules.Acks(f), func() {
		if tries == maxRereads {
			o.acks.pause = 0
			o.acks.rest(scope.StaleAgain)
			return
		}
		w := o.w
		var now *stored
		w.call(o.p, w.net.operator, w.net.api, nil, operatorCall, func() bool { now = w.api.cluster; return true }, func(ok bool) {
			if !ok {
				o.acks.failed()
				return
			}
			o.decideAcks(now, doubted, answers, tries+1)
		})
	})
}

func (o *operator) acksFacts(c *api.Cluster) semisync.Facts {
	now := o.now()
	f := semisync.Facts{Cluster: c, Reports: make(map[string]*protocol.Report, len(c.Status.InstanceNames)), Memory: o.acks.memory, Now: epoch.Add(now)}
	for _, instance := range c.Status.InstanceNames {
		i := ordinal(instance)
		s := &o.sights[i]
		if s.report != nil && now-s.arrived >= protocol.WatchHeartbeat && o.hears(i) {
			// The manager has resent its report meanwhile.
			s.took(o.pod(i).mgr.report(), now)
		}
		switch {
		case s.report != nil && s.report.MySQL != nil && now-s.arrived <= semisync.Freshness:
			f.Reports[instance] = s.report
		case o.pods[i] != nil && !s.asked:
			f.Unasked = true
		}
	}
	return f
}

// settleAcks writes the status, then updates the memory, then configures the primary. It writes nothing if the Cluster
// is stale.
func (o *operator) settleAcks(read *stored, d semisync.Decision, stale func()) {
	act := func(then func()) {
		o.acks.memory = d.Memory
		if d.Settings == nil {
			then()
			return
		}
		o.tellAcks(d, then)
	}
	end := func() {
		o.acks.pause = 0
		o.acks.rest(d.Pause())
	}
	switch {
	case sameAcks(read.c.Status.SemiSync, d.Status):
		act(end)
	case o.w.rules.TellFirst:
		act(func() { o.writeAcks(read, d, stale, end) })
	default:
		o.writeAcks(read, d, stale, func() { act(end) })
	}
}

func sameAcks(a, b *api.SemiSyncStatus) bool {
	if a == nil || b == nil {
		return a == b
	}
	return ptr.Equal(a.Lapse, b.Lapse) && ptr.Equal(a.Raise, b.Raise) &&
		a.Effective == b.Effective && a.Configured == b.Configured && a.Active == b.Active && slices.Equal(a.Ackers, b.Ackers)
}

// lapsed reports whether the status records commits without acknowledgements.
func lapsed(s *api.ClusterStatus) bool { return s.SemiSync != nil && s.SemiSync.Lapse != nil }

// writeAcks stores the decision if the Cluster is still the version that was read.
func (o *operator) writeAcks(read *stored, d semisync.Decision, stale, then func()) {
	w, stored := o.w, false
	status := read.c.Status
	status.SemiSync = d.Status
	if w.tell != nil {
		if what := moved(&read.c.Status, &status); what != "" {
			o.say("decides: %s", what)
		}
	}
	w.call(o.p, w.net.operator, w.net.api, nil, operatorCall, func() bool {
		_, stored = w.api.putCluster(read, &status, "operator")
		return true
	}, func(ok bool) {
		switch {
		case !ok:
			o.acks.failed()
		case !stored:
			stale()
		default:
			then()
		}
	})
}

// tellAcks sends the primary a new acknowledgement count.
func (o *operator) tellAcks(d semisync.Decision, then func()) {
	w, n, settings := o.w, ordinal(d.Primary), *d.Settings
	o.say("asks %s to wait for %s", d.Primary, api.Acknowledgements(settings.WaitFor))
	over := false
	end := func(ok bool) {
		switch {
		case over:
			return
		case ok:
			o.acks.memory = d.Granted()
			then()
		default:
			o.acks.failed()
		}
		over = true
	}
	peer, boot := o.pod(n).mgr, o.p.boot
	// A caller that gives up closes the connection, and the manager sees that.
	gone := func() bool { return (over || o.p.boot != boot) && w.net.passes(w.net.operator, n) }
	w.call(o.p, w.net.operator, n, peer.p, semisync.SetTimeout, func() bool {
		peer.setAcks(settings, gone, func(ok bool) {
			if w.net.passes(n, w.net.operator) {
				w.after(o.p, w.back(w.net.operator), func() { end(ok) })
			}
		})
		return false
	}, end)
}
