package role

import (
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pace"
)

// A commit becomes readable without an acknowledgement if crash recovery finishes it, if a step-down releases it, or if a
// promoted replica applies it. A failover could then lose a row that a client has read. So a primary admits clients only
// once as many ackers hold its transactions as a commit waits for.
//
// It is writable meanwhile. The operator then treats it as a primary whose commits are blocked: it clones and repairs
// replicas, and lowers the acknowledgement count if it may.

// Ackers lists the replicas on which a failover relies for the primary's commits.
type Ackers struct {
	Replicas []Acker
	// Required is true if the wait for them has no time limit: with dataDurability: required, or if the operator ends
	// it by recording that the primary is alone.
	Required bool
}

// Acker is what the Cluster's status records about one such replica.
type Acker struct {
	Instance string
	// Executed is its last recorded GTID set, and Errant its marked errant transactions. Both are unparsed.
	Executed, Errant string
	// Predecessor is true if it was the primary before the current one. Down is true if status.downInstances has it.
	Predecessor, Down bool
}

// AckersOf returns the ackers of an instance. It returns nil unless that is the primary, has replicas, and its commits have
// waited for acknowledgements.
func AckersOf(c *api.Cluster, instance string) *Ackers {
	s := &c.Status
	if s.CurrentPrimary != instance || !c.SemiSyncEnabled() || !s.AcksBegan() || len(s.InstanceNames) < 2 {
		return nil
	}
	required := c.MayGoAlone() || c.Spec.MySQL.SemiSync.DataDurability == api.DurabilityRequired
	ackers, former := &Ackers{Required: required}, predecessor(s)
	for _, name := range s.InstanceNames {
		if name == instance || s.Leaves(name) || s.NonAcker(name).Generation != 0 {
			continue
		}
		a := Acker{Instance: name, Executed: s.GTIDExecutedByInstance[name], Predecessor: name == former, Down: s.Down(name)}
		if n := slices.IndexFunc(s.Divergence, func(d api.Divergence) bool { return d.Instance == name }); n >= 0 {
			a.Errant = s.Divergence[n].GTIDSet
		}
		ackers.Replicas = append(ackers.Replicas, a)
	}
	return ackers
}

// predecessor returns the primary of the previous generation, or "" if the status does not name it. The operator
// records it in the write that removes the transition.
func predecessor(s *api.ClusterStatus) string {
	if t := s.PrimaryTransition; t != nil && t.Generation == s.CurrentPrimaryGeneration {
		return t.From
	}
	if f := s.FormerPrimary; f != nil && f.Successor == s.CurrentPrimaryGeneration {
		return f.Instance
	}
	return ""
}

// holds reports whether the acker holds all that the primary has executed. What it is known to have held counts, as an
// earlier acknowledgement would: no election disregards it until others hold as much. A predecessor held all that the
// primary was promoted with, so a failover usually needs no further copy.
func (a Acker) holds(f Facts, i Intent) bool {
	// A set that does not parse is empty, and proves nothing.
	held, _ := i.Timeline.Parse(a.Executed)
	errant, _ := i.Timeline.Parse(a.Errant)
	if a.Predecessor && i.PromotionExecuted != nil {
		held = held.Union(*i.PromotionExecuted)
	}
	if p, answered := f.Peers.find(a.Instance); answered && !p.NonAcker {
		held = held.Union(p.Held)
	}
	return held.Minus(errant).Contains(f.MySQL.Executed.Minus(f.MySQL.WithoutData))
}

// missingAckers returns how many more ackers must hold the primary's transactions before it admits clients.
func missingAckers(f Facts, i Intent) int {
	if !awaitsAckers(f, i) {
		return 0
	}
	missing := i.AckCount
	for _, a := range i.Ackers.Replicas {
		if a.holds(f, i) {
			missing--
		}
	}
	return max(missing, 0)
}

// awaitsAckers reports whether the admission of clients depends on the ackers. That ends when a commit would stop waiting
// too, or after pace.AdmitBound with dataDurability: preferred.
func awaitsAckers(f Facts, i Intent) bool {
	if !f.SemiSync || i.Ackers == nil || f.MySQL.SemiSync.SourceMissing {
		return false
	}
	timedOut := i.AckTimeoutMillis != 0 && f.OfflineFor >= time.Duration(i.AckTimeoutMillis)*time.Millisecond
	return !timedOut && (i.Ackers.Required || f.OfflineFor < pace.AdmitBound)
}

// admitClients decides for a writable primary that refuses clients.
func admitClients(f Facts, i Intent) Decision {
	switch {
	case missingAckers(f, i) == 0:
		return do(Primary, AdmitClients, "admitting clients")
	case f.Peers == nil:
		return askAckers()
	}
	d := wait(Primary, fmt.Sprintf("waiting until %s its last transactions, so that a failover cannot lose what clients read", ackersHold(i.AckCount)))
	if d.Again = pace.LastWait; f.OfflineFor < pace.AdmitBound {
		d.Again = pace.FirstWait
	}
	return d
}

func askAckers() Decision {
	return do(Primary, AskPeers, "checking that the replicas hold the primary's transactions before admitting clients")
}

// readsAwaitDemotion reports whether the read-only primary of a Cluster that is being demoted must refuse clients, because
// too few ackers hold its transactions. Once the demotion is recorded, finalGTIDSet protects them in every election.
func readsAwaitDemotion(f Facts, i Intent) bool {
	return i.Replica.State == api.ReplicaDemoting && missingAckers(f, i) > 0 && i.Ackers.Required
}

// WorthAsking reports whether a query should include a peer. A lost node delays each round, so a primary that waits for
// ackers leaves out those that cannot end the wait, and at first those that are down.
func WorthAsking(f Facts, i Intent, peer string) bool {
	if !f.MySQL.Writable() || i.Ackers == nil {
		return true
	}
	return slices.ContainsFunc(i.Ackers.Replicas, func(a Acker) bool {
		return a.Instance == peer && !a.holds(f, i) && (!a.Down || f.OfflineFor >= pace.AdmitBound)
	})
}

func ackersHold(n int) string {
	if n == 1 {
		return "a semi-sync replica holds"
	}
	return fmt.Sprintf("%d semi-sync replicas hold", n)
}

// makeWritable makes the primary writable, and admits clients in the same step unless it must wait for ackers.
func makeWritable(f Facts, i Intent) Decision {
	d := do(Replica, OpenWrites, "making the server writable")
	if missingAckers(f, i) > 0 {
		d.Step.Offline, d.Why = true, "making the server writable, but refusing clients until the replicas hold its last transactions"
	}
	return d
}
