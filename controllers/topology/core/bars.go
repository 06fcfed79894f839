package core

import (
	"cmp"
	"fmt"
	"slices"
)

// Bar is one thing that keeps an instance from being promoted where no primary hands over.
type Bar struct {
	// Verdict is how an election begins to say it, and Ends what puts an end to it, for the documentation.
	Verdict, Ends string
	// why says it of an instance; empty when it is not so. The candidate is nil for all but lossBars.
	why func(*pass, *Instance, *candidate) string
}

// Bars are looked for in order; the first that is found is the verdict.
func Bars() []Bar { return slices.Concat(unreadBars, holdsMoreBars, roleBars, aloneBars, lossBars) }

// unreadBars are those of who was not read: what it holds is not known, so that it may be a witness that is missing.
var unreadBars = []Bar{
	{"does not answer", "its manager answers the operator", func(_ *pass, i *Instance, _ *candidate) string {
		return when(i.Report == nil, "does not answer")
	}},
	{"has not looked at its data yet", "its container has just been started, and does so in a moment", func(_ *pass, i *Instance, _ *candidate) string {
		return when(i.Report.Provision.Unseen(), "has not looked at its data yet")
	}},
	{"does not have its data yet", "it has been cloned, for which there must be a primary", func(_ *pass, i *Instance, _ *candidate) string {
		return when(i.Report.Provision != nil, "does not have its data yet")
	}},
	{"is fenced", "[its fence is ended](fencing.md)", func(p *pass, i *Instance, _ *candidate) string {
		return when(!i.running() && p.fenced(i.Name), "is fenced")
	}},
	{"has a server that is … and was not read", "its server runs; it is started again by itself", func(_ *pass, i *Instance, _ *candidate) string {
		return when(!i.running(), "has a server that is "+string(i.Report.Server.State)+" and was not read")
	}},
}

var holdsMoreBars = []Bar{
	{"holds transactions that the primary did not have", "[accept a loss](#accepting-a-loss) with its name, which makes them the Cluster's, or [make it anew](reinit.md)", func(p *pass, i *Instance, _ *candidate) string {
		if !p.diverged(i.Name) {
			return ""
		}
		return "holds transactions that the primary did not have: " + p.mark(i.Name).GTIDSet
	}},
}

// roleBars keep an instance from the role, however it would come by it and whatever it holds.
var roleBars = []Bar{
	{"is fenced", "[its fence is ended](fencing.md)", func(p *pass, i *Instance, _ *candidate) string { return when(p.fenced(i.Name), "is fenced") }},
	{"is being re-initialised", "it has been [made anew](reinit.md), for which there must be a primary, or the order is taken back", func(p *pass, i *Instance, _ *candidate) string {
		return when(p.discards(i.Name), "is being re-initialised")
	}},
	{"cannot write", "its volume has room, or its disk works again", func(_ *pass, i *Instance, _ *candidate) string {
		return when(i.noRoom() != "", "cannot write: "+i.noRoom())
	}},
	{"has no Pod that stays", "its Pod has been made again", func(_ *pass, i *Instance, _ *candidate) string {
		return when(i.Pod == nil || i.going(), "has no Pod that stays")
	}},
}

// aloneBars do so where no primary hands over: after a failure, an accepted loss, or the loss of the status.
var aloneBars = []Bar{
	{"does not answer", "its server runs and has its data", func(_ *pass, i *Instance, _ *candidate) string {
		return when(!i.running() || !i.joined(), "does not answer")
	}},
	{"has an applier that stopped with …", "what the error names is put right; it is started again every 30 s", func(_ *pass, i *Instance, _ *candidate) string {
		if r := i.Report.MySQL.Replication; r != nil && r.SQLErrno != 0 {
			return "has an applier that stopped with " + r.Fault().Brief()
		}
		return ""
	}},
	{notAsked, "the primary's lease is given back: it has only expired", func(p *pass, i *Instance, _ *candidate) string { return when(p.unknown(i.Name), notAsked) }},
	{"does not reach the API server", "it gets through to it again", func(p *pass, i *Instance, _ *candidate) string {
		return when(p.cutOff(i), "does not reach the API server")
	}},
}

// lossBars are the bounds of what a failover may lose.
var lossBars = []Bar{
	{"misses … transactions …, more than maxTransactionsBehind", "an instance comes back that has them, or `failoverPolicy.maxTransactionsBehind` is raised", func(p *pass, _ *Instance, c *candidate) string {
		return p.tooFarBehind(c.missing)
	}},
	{"misses transactions and was … behind the primary, more than maxReplicationLag", "an instance comes back that has them, or `failoverPolicy.maxReplicationLag` is raised", func(p *pass, i *Instance, c *candidate) string {
		if c.missing == 0 {
			return ""
		}
		return p.tooLate(i)
	}},
}

func when(so bool, why string) string {
	if so {
		return why
	}
	return ""
}

// first is what keeps an instance from being promoted, of these lists; empty when nothing does.
func (p *pass) first(i *Instance, c *candidate, lists ...[]Bar) string {
	for _, bars := range lists {
		for _, b := range bars {
			if why := b.why(p, i, c); why != "" {
				return why
			}
		}
	}
	return ""
}

// barred says why an instance may not take the role, however it would come by it and whatever it holds; empty when it may.
func (p *pass) barred(i *Instance) string { return p.first(i, nil, roleBars) }

// barredAlone says the same where no primary hands over.
func (p *pass) barredAlone(i *Instance) string { return p.first(i, nil, roleBars, aloneBars) }

// Preference is one thing by which the first of several candidates is found.
type Preference struct {
	// Says is how the verdict names it.
	Says string
	// before is negative when the first of two comes first by it, and 0 when it does not tell them apart.
	before func(a, b *candidate) int
}

// Preferences are asked in order; the first that tells two candidates apart counts.
var Preferences = []Preference{
	{"it holds more", func(a, b *candidate) int {
		switch {
		case a.held.Equal(b.held):
			return 0
		case a.held.Contains(b.held):
			return -1
		}
		return 1
	}},
	{"it did not refuse the role", func(a, b *candidate) int { return falseFirst(a.refused, b.refused) }},
	{fmt.Sprintf("it has not more than %d s to apply", int(witnessBound.Seconds())), func(a, b *candidate) int {
		if min(a.preference, b.preference) < 0 {
			return 0 // a person asks for one of them
		}
		return falseFirst(a.late, b.late)
	}},
	{"it is preferred", func(a, b *candidate) int { return a.preference - b.preference }},
	{"the binary logs that it has purged are archived", func(a, b *candidate) int { return falseFirst(a.unarchived, b.unarchived) }},
	{"it has less to apply", func(a, b *candidate) int { return cmp.Compare(a.backlog, b.backlog) }},
	{"it has the lower number", func(a, b *candidate) int { return cmp.Compare(a.ordinal, b.ordinal) }},
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// precedes reports whether a candidate comes before another, and by what.
func (c *candidate) precedes(other *candidate) (before bool, why string) {
	for _, q := range Preferences {
		if n := q.before(c, other); n != 0 {
			return n < 0, q.Says
		}
	}
	return false, ""
}
