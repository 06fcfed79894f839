package replication

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// readOnlyWatch detects that the server was made read-only externally: this manager made it writable, the same process
// still runs, and neither a role step nor self-fencing has made it read-only since.
type readOnlyWatch struct {
	opened   int    // PID of the server that was made writable; 0 once it is read-only
	fences   uint64 // the self-fencing count at that time
	external int    // PID of the server that was made read-only externally, or 0
	recorded bool   // the pending reassert is recorded on the Lease
}

// externallyReadOnly returns the state of the pending reassert, or nil if the server was not made read-only externally.
func (l *Loop) externallyReadOnly(cluster *api.Cluster, m *protocol.MySQL) *role.Closed {
	c := &l.readOnlyWatch
	pid := l.o.Instance.State().Pid
	if c.opened != 0 && m != nil && !m.Writable() {
		// m was read before the count, so the count includes any self-fencing that m reflects.
		if c.opened == pid && l.o.Keeper.Fences() == c.fences {
			l.o.Log.Info("the server was made read-only outside the operator")
			c.external, c.recorded = pid, false
		}
		c.opened = 0
	}
	if c.external == 0 || c.external != pid {
		c.external = 0
		return nil
	}
	return &role.Closed{Wait: untilReassert(cluster, l.o.Keeper.Recorded(api.AnnotationReasserted), time.Now()), Recorded: c.recorded}
}

// trackWritable updates the readOnlyWatch after a successful step.
func (l *Loop) trackWritable(done role.StepKind) {
	c := &l.readOnlyWatch
	switch done {
	case role.OpenWrites:
		if c.external != 0 {
			l.reasserts.Add(1)
		}
		*c = readOnlyWatch{opened: l.o.Instance.State().Pid, fences: l.o.Keeper.Fences()}
	case role.RecordReassert:
		c.recorded = true
		l.o.Log.Info(api.LogReassert, "site", l.o.Name)
	case role.Claim, role.Follow:
		// The primary role has moved, so making the server writable later is no reassert.
		c.external = 0
	default:
	}
}

// Reasserts returns how often this manager has made the server writable again after an external change.
func (l *Loop) Reasserts() int64 { return l.reasserts.Load() }

// untilReassert returns how long the recorded last reassert still blocks the next one. A record that cannot be parsed,
// or that is far in the future, blocks nothing.
func untilReassert(cluster *api.Cluster, record string, now time.Time) time.Duration {
	at, err := time.Parse(time.RFC3339, record)
	if err != nil || at.Sub(now) > pace.ClockError {
		return 0
	}
	pause := pace.ReassertPause
	if cluster != nil && cluster.Spec.FailoverPolicy != nil {
		if d := cluster.Spec.FailoverPolicy.MinTimeBetweenFailovers; d != nil && d.Duration > 0 {
			pause = d.Duration
		}
	}
	return max(0, pause-max(0, now.Sub(at)))
}

// unresponsive returns the instances that were queried and did not respond.
func unresponsive(asked []string, answers []role.Peer) []string {
	return slices.DeleteFunc(slices.Clone(asked), func(name string) bool {
		return slices.ContainsFunc(answers, func(a role.Peer) bool { return a.Instance == name })
	})
}

// Resume continues the loop of the manager that this one has replaced in place. It follows the lease holder's Resume,
// and precedes Run.
func (l *Loop) Resume(reasserts int64) {
	l.reasserts.Store(reasserts)
	if _, holding := l.o.Keeper.AcquiredAt(); holding {
		l.trackWritable(role.OpenWrites)
	}
}
