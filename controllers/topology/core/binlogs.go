package core

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
)

// outrun reports whether a replica needs transactions which are in no binary log of the live primary any more: it can only be made anew.
// missing are those that are known; the stamps of the heartbeat are in no set.
//
// The primary says so itself to a replica that asks. One that is not connected is judged by what it holds: nothing comes
// to it meanwhile, whereas of one that is connected the primary keeps the log that it reads.
func (p *pass) outrun(i *Instance) (missing gtid.Set, is bool) {
	elsewhere := i.source() != "" && i.source() != p.st.CurrentPrimary
	if i.Name == p.st.CurrentPrimary || elsewhere || !i.running() || !i.joined() || !p.isMember(i.Name) || p.diverged(i.Name) {
		return missing, false
	}
	r := i.Report.MySQL.Replication
	if p.pending() != nil || !p.primaryWritable() || r != nil && r.Connected {
		return missing, false
	}
	missing = p.primary().Report.MySQL.Purged.Minus(i.Report.MySQL.Held())
	return missing, r.SourcePurged() || !missing.IsEmpty()
}

// whyBroken is what is wrong with a replica that is broken, with what to do about it.
func (p *pass) whyBroken(i *Instance) string {
	reinit := fmt.Sprintf("kubectl cnmsql reinit %s %s makes it anew%s", p.c.Name, i.Name, p.ackNote(i.Name))
	if missing, is := p.outrun(i); is {
		what := "transactions that it needs"
		if n := missing.Count(); n > 0 {
			what = fmt.Sprintf("%d transactions that it needs", n)
		}
		return fmt.Sprintf("is too far behind: the binary logs of %s no longer have %s; %s", p.st.CurrentPrimary, what, reinit)
	}
	if i.Report == nil {
		return "did not replicate when it last said; it is asked again"
	}
	r := i.Report.MySQL.Replication
	fault := r.Fault()
	switch {
	case fault == nil && r.Refused():
		return fmt.Sprintf("is not let in by the primary %s: %s; if that does not pass, %s", p.st.CurrentPrimary, r.Unconnected(), reinit)
	case fault == nil:
		return fmt.Sprintf("has no connection to the primary %s: %s; mend the way to its port %d", p.st.CurrentPrimary, r.Unconnected(), api.PortMySQL)
	}
	return fmt.Sprintf("does not replicate: %s; if that does not pass, %s", fault.Brief(), reinit)
}
