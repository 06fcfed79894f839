package leaseholder

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// leaseTimes are the deadlines and intervals of the primary lease.
var leaseTimes = lease.DefaultTimes()

// Options configure a Holder.
type Options struct {
	API   kube.LeaseAPI
	Clock clock.Clock
	// Instance is the name of this instance. Holder identifies its Pod; see api.LeaseHolder.
	Instance, Holder string
	// Boot identifies this manager process, as in its report.
	Boot   string
	Fencer Fencer
	// Voters reach the other instances. Nil disables peer lease confirmation.
	Voters Voters
	// View returns the last seen Cluster. Attached lists the instances that replicate from this server.
	View     func() lease.View
	Attached func(ctx context.Context) ([]string, error)
	// Switch receives the deadline by which the server must be read-only. It may be nil.
	Switch Switch
	// Stopping reports that the manager is giving up its role in order to exit. It may be nil.
	Stopping func() bool
	// Changed is called after each state change, with no lock held.
	Changed func()
	Log     logr.Logger
}

// Switch is the watchdog: it kills the server if the last deadline passes without being moved. Its methods never block.
type Switch interface {
	// Arm sets the deadline, on the Holder's clock. Disarm clears it.
	Arm(at time.Duration)
	Disarm()
	// PauseAt sets the time from which the server is paused; lease.Never for none.
	PauseAt(at time.Duration)
	// Trusted reports whether the watchdog is running, or was a moment ago.
	Trusted() bool
}

// Holder holds the primary lease for this Pod. Package lease decides what is due and when.
type Holder struct {
	o   Options
	log logr.Logger
	// call serializes writes of the Lease, so that a renewal never follows a release.
	call *semaphore.Weighted
	// urgent wakes the self-fencing goroutine, due the renewals and asking the peer confirmations.
	urgent, due, asking clock.Signal

	// started is when this process began to hold or confirm leases.
	started time.Duration

	// viewing is locked before mu. It keeps an older view from being applied after a newer one.
	viewing sync.Mutex

	mu         sync.Mutex
	state      lease.State
	seen       *coordinationv1.Lease
	seenAt     time.Duration // when it was accepted
	peers      []string      // the instances queried in the last round
	fences     uint64        // how often self-fencing has started
	failing    bool          // the last renewal failed
	tokens     lease.Tokens
	longestGap time.Duration // see LongestGrantGap
	dissent    string        // for the log: why the last round was not unanimous

	// surrendered is set while call is held, and never cleared.
	surrendered atomic.Bool
}

// New returns a Holder that is not running yet.
func New(o Options) *Holder {
	return &Holder{
		o: o, log: o.Log, started: o.Clock.Now(), state: lease.New(o.Holder, leaseTimes), tokens: lease.Tokens{},
		call: semaphore.NewWeighted(1), urgent: clock.NewSignal(), due: clock.NewSignal(), asking: clock.NewSignal(),
	}
}

// setState replaces the state and updates the watchdog's deadlines. The caller holds the lock.
func (h *Holder) setState(s lease.State) {
	h.noteGap(s)
	h.state = s
	if h.o.Switch == nil {
		return
	}
	h.o.Switch.PauseAt(s.PauseAt())
	if at, armed := s.KillBy(); armed {
		h.o.Switch.Arm(at)
	} else {
		h.o.Switch.Disarm()
	}
}

// update changes the state under the lock.
func (h *Holder) update(change func(s lease.State, now time.Duration) lease.State) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.setState(change(h.state, h.o.Clock.Now()))
}

// current returns the state and the time.
func (h *Holder) current() (lease.State, time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.state, h.o.Clock.Now()
}

// Facts returns the last seen lease and what it means for this instance now.
func (h *Holder) Facts() role.LeaseFacts {
	h.mu.Lock()
	defer h.mu.Unlock()
	record, known := h.state.Record()
	if !known {
		return role.LeaseFacts{}
	}
	now := h.o.Clock.Now()
	f := role.LeaseFacts{
		Known: true, Holder: record.Holder, Version: record.Version, Mine: h.state.Mine(), InForce: h.state.InForce(now),
		Left: h.state.Remaining(now), Expired: h.state.UntilExpiry(now) == 0,
		HandoffAttempt: h.seen.Annotations[api.AnnotationHandoffAttempt],
	}
	f.PromisedTo, _ = h.state.Promised(now)
	_, f.SelfFenced = h.state.Fenced(now)
	f.Unwatched = h.o.Switch != nil && !h.o.Switch.Trusted() && !h.state.Alone()
	if text, ok := h.seen.Annotations[api.AnnotationHandoffGTID]; ok {
		if set, err := gtid.ParseAny(text); err == nil {
			f.Handoff = &set
		}
	}
	return f
}

// Remaining returns how long the lease stays valid without another renewal or confirmation, or 0 if it is not valid.
func (h *Holder) Remaining() time.Duration {
	s, now := h.current()
	return s.Remaining(now)
}

// UntilAcquirable returns how long it takes until this instance may acquire the lease, if nothing changes. It is 0 if
// it may now, or if waiting does not help.
func (h *Holder) UntilAcquirable() time.Duration {
	s, now := h.current()
	if d := s.UntilAcquirable(now); d != lease.Never {
		return d
	}
	return 0
}

// AcquiredAt returns when this process acquired the lease, or false if it does not hold it.
func (h *Holder) AcquiredAt() (time.Duration, bool) {
	s, _ := h.current()
	return s.AcquiredAt()
}

// Fences returns how often self-fencing has started.
func (h *Holder) Fences() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.fences
}

// Recorded returns an annotation of the last seen Lease.
func (h *Holder) Recorded(annotation string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.seen == nil {
		return ""
	}
	return h.seen.Annotations[annotation]
}

// State describes the lease for the instance's report.
type State struct {
	// Held reports that the lease is valid, and Vouched that only peer confirmations keep it valid.
	Held, Vouched bool
	// RenewedAgo is the time since the last renewal, or -1 ms if there was none.
	RenewedAgo time.Duration
	// FencedFor is how long the server has been self-fenced, or negative if it is not.
	FencedFor time.Duration
	// Peers are the instances that must confirm the lease when it cannot be renewed.
	Peers []string
	// PeersID is the status.primaryKnowsID that Peers is based on.
	PeersID int64
	// Vouching reports that another instance may be writable because this one confirmed its lease.
	Vouching bool
}

// State returns the current state of the lease.
func (h *Holder) State() State {
	peers, id := h.notePeers()
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.o.Clock.Now()
	out := State{
		Held: h.state.InForce(now), Vouched: h.state.Vouched(now),
		RenewedAgo: -time.Millisecond, FencedFor: -time.Millisecond, Vouching: h.state.Vouching(h.started, now),
	}
	if at, holding := h.state.RenewedAt(); holding {
		out.RenewedAgo = now - at
	}
	if h.state.MayReportPeers(now) && len(peers) > 0 {
		out.Peers, out.PeersID = peers, id
	}
	if d, fenced := h.state.Fenced(now); fenced {
		out.FencedFor = d
	}
	return out
}

// notePeers returns the known peers and the ID of that list, after it has suspended or restored the deadlines to match,
// and has taken the terms of the grants.
func (h *Holder) notePeers() (peers []string, id int64) {
	h.viewing.Lock()
	defer h.viewing.Unlock()
	view := h.view()
	h.mu.Lock()
	defer h.mu.Unlock()
	peers = lease.Tally(h.o.Instance, append(view.Instances, h.peers...), nil, nil, view.Skipped).Peers
	if s := h.state.WithAlone(view.Only && len(peers) == 0).WithTerms(view.Terms); s != h.state {
		h.setState(s)
		h.due.Set()
	}
	return peers, view.PeersID
}

func (h *Holder) view() lease.View {
	if h.o.View == nil {
		return lease.View{}
	}
	v := h.o.View()
	v.Instances = slices.Clone(v.Instances)
	return v
}

// Observe implements kube.LeaseObserver. It ignores a Lease that is older than the last one seen.
func (h *Holder) Observe(l *coordinationv1.Lease, requested time.Duration) {
	h.mu.Lock()
	now := h.o.Clock.Now()
	fresh := h.seen == nil || kube.Supersedes(l, h.seen) || requested > h.seenAt
	changed := fresh && (h.seen == nil || l.ResourceVersion != h.seen.ResourceVersion)
	// A plain renewal changes no instance's role.
	renewal := h.seen != nil && holderOf(h.seen) == holderOf(l) &&
		h.seen.Annotations[api.AnnotationHandoffAttempt] == l.Annotations[api.AnnotationHandoffAttempt]
	if fresh {
		h.seenAt = now
	}
	if changed {
		h.seen = l
		h.setState(h.state.Observe(now, RecordOf(l)))
	}
	h.mu.Unlock()
	if changed && !renewal {
		h.urgent.Set()
		h.o.Changed()
	}
}

// RecordOf extracts what package lease needs from a Lease.
func RecordOf(l *coordinationv1.Lease) lease.Record {
	return lease.Record{
		Version: l.ResourceVersion, Holder: holderOf(l),
		TTL:  time.Duration(ptr.Deref(l.Spec.LeaseDurationSeconds, 0)) * time.Second,
		Kept: l.Annotations[api.AnnotationLeaseKept] == "true",
	}
}

func holderOf(l *coordinationv1.Lease) string { return ptr.Deref(l.Spec.HolderIdentity, "") }

// Report returns State in the form of the control API.
func (h *Holder) Report() protocol.Lease {
	s := h.State()
	return protocol.Lease{
		Held: s.Held, RenewedAgoMillis: s.RenewedAgo.Milliseconds(), Fenced: s.FencedFor >= 0,
		Vouched: s.Vouched, Peers: s.Peers, PeersID: s.PeersID, Vouching: s.Vouching, Surrendered: h.surrendered.Load(),
		LongestGrantGapMillis: h.LongestGrantGap().Milliseconds(),
	}
}
