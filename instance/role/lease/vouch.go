package lease

import (
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// Question is the confirmation request that a holder sends to its peers when it cannot renew.
type Question struct {
	// Instance is the holder's name, Holder its identity on the Lease.
	Instance, Holder string
	// Generation is the latest generation that the holder knows.
	Generation int64
}

// View is the Cluster as the answering instance last saw it.
type View struct {
	// Known is false until the instance has read the Cluster.
	Known bool
	// Generation is the current generation, and Primary is its primary.
	Generation int64
	Primary    string
	// Target is the primary of TargetGeneration, or "" before the election. TargetGeneration is 0 if no transition is
	// recorded.
	Target           string
	TargetGeneration int64
	// Instances lists all known instances. Fenced lists those that the user has fenced.
	Instances, Fenced []string
	// Kept is true if the lease is to be held without renewals: there is no other instance, and the Cluster says so.
	Kept bool
	// Only is the result of OnlyInstance.
	Only bool
	// Skipped lists the instances whose confirmation this one does not need, and PeersID is status.primaryKnowsID.
	Skipped []string
	PeersID int64
	// Terms is the result of TermsOf.
	Terms protocol.GrantTerms
}

// Answer is a peer's response to a Question.
type Answer struct {
	// From is the peer's name.
	From string
	// Vouches is true if the peer has promised not to acquire the lease. Why is the reason for a refusal.
	Vouches bool
	Why     string
	// Newer is true if the peer knows another primary in a later generation than the holder's.
	Newer bool
	// Instances lists all instances that the peer knows.
	Instances []string
}

// Answer returns the answer of this instance, named from, and a state that records any promise made. An instance that
// has read nothing since it started confirms the lease, because it must watch the lease for a full TTL anyway.
func (s State) Answer(now time.Duration, from string, q Question, v View) (State, Answer) {
	a := Answer{From: from, Instances: v.Instances}
	a.Newer = v.Known && v.Generation > q.Generation && v.Primary != q.Instance
	a.Why = s.refusal(q, v)
	if a.Why != "" || a.Newer {
		return s, a
	}
	a.Vouches = true
	s.promised, s.promisedAt = q.Holder, now
	return s, a
}

func (s State) refusal(q Question, v View) string {
	pending := v.TargetGeneration > max(v.Generation, q.Generation)
	switch {
	case s.holding:
		return "it holds the primary lease itself"
	case s.known && s.record.Holder != "" && s.record.Holder != q.Holder:
		return "the primary lease is held by " + s.record.Holder
	case !v.Known:
		return ""
	case v.Generation > q.Generation && v.Primary != q.Instance:
		return fmt.Sprintf("%s is the primary in generation %d", v.Primary, v.Generation)
	case slices.Contains(v.Fenced, q.Instance):
		return q.Instance + " is fenced"
	case pending && v.Target == "":
		return "the primary must stop so that a replica can be elected"
	case pending && v.Target != q.Instance:
		return v.Target + " is being promoted"
	case v.Generation == q.Generation && v.Primary != q.Instance && !pending:
		return fmt.Sprintf("the primary in generation %d is %q", v.Generation, v.Primary)
	}
	return ""
}

// Promised returns the holder whose lease this instance has promised not to take, and the time left. It returns "" and
// 0 if there is no promise.
func (s State) Promised(now time.Duration) (holder string, left time.Duration) {
	if s.promised == "" {
		return "", 0
	}
	if left = s.promisedAt + s.times.Promise - now; left <= 0 {
		return "", 0
	}
	return s.promised, left
}

// Vouching reports whether a holder may still accept writes on this instance's confirmation. Promises from before the
// manager started are unknown, so the start counts as one.
func (s State) Vouching(started, now time.Duration) bool {
	given := started
	if s.promised != "" {
		given = max(given, s.promisedAt)
	}
	return now-given < s.times.Word
}

// Verdict is the result of a confirmation round.
type Verdict struct {
	// Ask lists the instances that have not answered.
	Ask []string
	// Peers lists all instances that must answer.
	Peers []string
	// Unanimous is true if all peers confirm the lease. It is also true without peers, because no other instance could
	// acquire the lease.
	Unanimous bool
	// Uninformed is true if a peer answered that has not read the Cluster since it started.
	Uninformed bool
	// Newer is true if a peer knows another primary in a later generation.
	Newer bool
	// Why is the reason if the round is not unanimous.
	Why string
}

// Tally evaluates the answers to a round of the holder self. known is the holder's own instance list, and attached
// lists the instances that replicate from its server. An attached instance that is in no list proves that the lists are
// too stale to trust. The skipped instances do not count, even if a peer lists them: the operator elects none of those
// while this holder may be writable.
func Tally(self string, known, attached []string, answers []Answer, skipped []string) Verdict {
	listed := slices.Clone(known)
	for _, a := range answers {
		listed = append(listed, a.Instances...)
	}
	peers := slices.Concat(listed, attached)
	slices.Sort(peers)
	peers = slices.DeleteFunc(slices.Compact(peers), func(n string) bool { return n == "" || n == self || slices.Contains(skipped, n) })
	v := Verdict{Peers: peers, Uninformed: slices.ContainsFunc(answers, func(a Answer) bool { return len(a.Instances) == 0 })}
	if !slices.Contains(known, self) {
		v.Why = "the lease holder is not in status.instanceNames"
	}
	for _, name := range peers {
		i := slices.IndexFunc(answers, func(a Answer) bool { return a.From == name })
		switch {
		case i < 0:
			v.Ask = append(v.Ask, name)
			v.Why = name + " is unreachable"
		case answers[i].Newer:
			v.Newer, v.Why = true, name+": "+answers[i].Why
			return v
		case !answers[i].Vouches:
			v.Why = name + ": " + answers[i].Why
		case !slices.Contains(listed, name):
			v.Why = name + " replicates from this server but no instance lists it as a member"
		}
	}
	v.Unanimous = v.Why == ""
	return v
}

// Agreed records that the round begun at started was unanimous.
func (s State) Agreed(started time.Duration) State {
	if !s.holding || s.fencedOf == s.Confirmed() {
		return s
	}
	s.vouched, s.asked, s.roundFailed = max(s.vouched, started), max(s.asked, started), false
	return s
}

// Doubted records that the round begun at started was not unanimous.
func (s State) Doubted(started time.Duration) State {
	s.asked, s.roundFailed = max(s.asked, started), true
	return s
}

// Displaced records that a peer knows another primary in a later generation.
func (s State) Displaced() State {
	if s.holding {
		s.holding, s.lost = false, LostGeneration
	}
	return s
}
