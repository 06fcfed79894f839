package sim

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// ReplicaCases counts what runs reached of replica clusters and of failoverPolicy.neverPromote.
type ReplicaCases struct {
	// Promotions, of which Forced, and Demotions count the completed ones. Cancelled counts the others.
	Promotions, Forced, Demotions, Cancelled int
	// Failovers counts the changes of primary while following, and Ahead those that left another instance ahead.
	Failovers, Ahead int
	// Diverged counts the runs in which a primary reported SourceDiverged.
	Diverged int
	// Excluded counts the listed replicas that became excluded. Passed counts the changes of primary while there was one,
	// and PassedAhead those in which it held more than the new primary.
	Excluded, Passed, PassedAhead int
}

func (c *ReplicaCases) add(d ReplicaCases) {
	c.Promotions += d.Promotions
	c.Forced += d.Forced
	c.Demotions += d.Demotions
	c.Cancelled += d.Cancelled
	c.Failovers += d.Failovers
	c.Ahead += d.Ahead
	c.Diverged += d.Diverged
	c.Excluded += d.Excluded
	c.Passed += d.Passed
	c.PassedAhead += d.PassedAhead
}

func (c *ReplicaCases) String() string {
	return fmt.Sprintf("replica clusters promoted %d (forced %d), demoted %d, either cancelled %d; changes of primary while following %d, "+
		"with another instance ahead %d; schedules with a diverged source %d\n"+
		"neverPromote replicas excluded %d; changes of primary past an excluded replica %d, which held more in %d",
		c.Promotions, c.Forced, c.Demotions, c.Cancelled, c.Failovers, c.Ahead, c.Diverged, c.Excluded, c.Passed, c.PassedAhead)
}

// countReplicaCases counts what a write of the status does.
func (w *World) countReplicaCases(a, b *api.ClusterStatus) {
	c := &w.cases
	switch from, to := stateOf(a), stateOf(b); {
	case from == to:
	case from == api.ReplicaPromoting && to == api.ReplicaPromoted:
		c.Promotions++
		c.Forced += oneIf(b.Replica.Forced)
	case from == api.ReplicaDemoting && to == api.ReplicaFollowing:
		c.Demotions++
	case from == api.ReplicaPromoting, from == api.ReplicaDemoting:
		c.Cancelled++
	}
	for _, e := range b.NeverPromote {
		c.Excluded += oneIf(b.Excluded(e.Instance) && !a.Excluded(e.Instance))
	}
	if a.CurrentPrimaryGeneration == b.CurrentPrimaryGeneration {
		return
	}
	held := w.inst[ordinal(b.CurrentPrimary)].srv.contents()
	ahead := func(instance string) bool {
		theirs := w.inst[ordinal(instance)].srv.contents()
		return theirs.minus(&held) != content{}
	}
	c.Failovers += oneIf(b.FollowsSource())
	c.Ahead += oneIf(b.FollowsSource() && slices.ContainsFunc(b.InstanceNames, ahead))
	if n := slices.IndexFunc(b.InstanceNames, b.Excluded); n >= 0 {
		c.Passed++
		c.PassedAhead += oneIf(ahead(b.InstanceNames[n]))
	}
}

func (w *World) noteSourceProblems(f *protocol.Following) {
	if f != nil && len(f.Problems) > 0 && f.Problems[0].Reason == api.ReasonSourceDiverged {
		w.cases.Diverged = 1
	}
}
