package core

import (
	"cmp"
	"fmt"

	"cnmsql.co/operator/instance/gtid"
)

// Loss is what is given up when an instance is promoted as it is.
type Loss struct {
	// Lost is what the instance lacks of all that those who answer hold, and that the primary is known to have had. It is what a
	// person has to accept.
	Lost gtid.Set
	// Holders are those who answer and hold some of it: they are marked as diverged.
	Holders []Holder
	// Unread are the instances whose servers were not read. What they hold beyond Lost is not known, and is lost as well.
	Unread []string
}

// Holder is an instance with what it holds and the one to be promoted does not.
type Holder struct {
	Instance string
	More     gtid.Set
}

// LossOf is what would be lost by promoting an instance, or why no accepted loss would be followed for it now. Whether the lease is
// free is not asked: the operator waits for that, and then looks again.
func LossOf(s Snapshot, to string) (l Loss, problem string) {
	p := begin(&s)
	p.judge()
	if p.st.CurrentPrimary == "" {
		problem = p.unrestorable()
	} else {
		v := p.evidence(p.primary())
		problem = cmp.Or(p.needless(v), p.unsettled(v))
	}
	if problem = cmp.Or(problem, p.noInstance(to)); problem != "" {
		return l, problem
	}
	return p.loss(to)
}

// unrestorable says why no loss can be accepted for a status that names no primary; empty when one can.
func (p *pass) unrestorable() string {
	switch {
	case p.pending() != nil:
		return p.pending().To + " is taking the role"
	case !p.inherit():
		return nothingInherited
	}
	return p.whoMayWrite()
}

// noInstance says that a name is none of the Cluster's instances; empty when it is one.
func (p *pass) noInstance(name string) string {
	return when(p.s.instance(name) == nil || !p.isMember(name), fmt.Sprintf("there is no instance %q", name))
}

// loss is what would be lost by promoting an instance, or why it cannot be promoted whatever is accepted.
func (p *pass) loss(to string) (l Loss, problem string) {
	i := p.s.instance(to)
	if why := p.barredAlone(i); why != "" {
		return l, to + " " + why
	}
	if known, problem := p.primaryHistory(); problem == "" {
		l.Lost = known.Minus(i.Report.MySQL.Held())
	}
	l.Holders = p.holders(to)
	for _, h := range l.Holders {
		if again := h.More.BySource(i.Report.MySQL.ServerUUID); !again.IsEmpty() {
			return Loss{}, fmt.Sprintf("%s holds transactions that the server of %s committed and lost (%s): their numbers would be given out a second time; name %s, or remove its Pod and its volume claim first", h.Instance, to, again, h.Instance)
		}
		l.Lost = l.Lost.Union(h.More)
	}
	l.Unread = p.notRead()
	if p.st.CurrentPrimary == "" {
		// Any of them may have been the primary.
		for _, name := range l.Unread {
			l.Lost = l.Lost.Union(p.lastRecorded(name).Minus(i.Report.MySQL.Held()))
		}
	}
	return l, ""
}

// notRead are the instances of whose data nothing was read.
func (p *pass) notRead() []string {
	return p.names(func(i *Instance) bool { return p.isMember(i.Name) && (!i.running() || !i.joined()) })
}

// holders are those who answer and hold what this instance does not.
func (p *pass) holders(to string) []Holder {
	held := p.s.instance(to).Report.MySQL.Held()
	var all []Holder
	for n := range p.s.Instances {
		o := &p.s.Instances[n]
		if !o.running() || !o.joined() {
			continue
		}
		if more := o.Report.MySQL.Held().Minus(held); !more.IsEmpty() {
			all = append(all, Holder{o.Name, more})
		}
	}
	return all
}
