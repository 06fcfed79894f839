package durability

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Loss is the data that is lost if an instance is promoted as it is.
type Loss struct {
	// Lost is what the instance lacks of the reachable instances' transactions and the primary's known ones. The user
	// must accept this set.
	Lost gtid.Set
	// Holders are the reachable instances that hold some of Lost. They are marked as diverged.
	Holders []Holder
	// Unread are the instances whose servers were not read. What they hold beyond Lost is not known, and is lost as well.
	Unread []string
}

// Holder is an instance and the transactions that it holds but the promotion target lacks.
type Holder struct {
	Instance string
	More     gtid.Set
}

// ForcedLoss returns what promoting a running instance without an election would lose, or why that would corrupt data.
func ForcedLoss(view *plan.View, i *snapshot.Instance) (l Loss, problem string) {
	to := i.Name
	if known, problem := PrimaryHistory(view); problem == "" {
		l.Lost = known.Minus(i.Report.MySQL.Held())
	}
	l.Holders = Holders(view, to)
	for _, h := range l.Holders {
		if again := view.Snapshot.Timeline.BySource(h.More, i.Report.MySQL.ServerUUID); !again.IsEmpty() {
			return Loss{}, fmt.Sprintf("%s holds transactions that the server of %s committed and lost (%s): their GTIDs would be reused; promote %s instead, or delete its Pod and its PVC first", h.Instance, to, again, h.Instance)
		}
		l.Lost = l.Lost.Union(h.More)
	}
	l.Unread = NotRead(view)
	if view.Status.CurrentPrimary == "" {
		// Any of them may have been the primary.
		for _, name := range l.Unread {
			l.Lost = l.Lost.Union(view.LastRecorded(name).Minus(i.Report.MySQL.Held()))
		}
	}
	return l, ""
}

// NotRead returns the instances whose data was not read.
func NotRead(view *plan.View) []string {
	return view.Names(func(i *snapshot.Instance) bool { return view.IsMember(i.Name) && (!i.Running() || !i.Joined()) })
}

// Holders returns the reachable instances that hold transactions which this instance lacks.
func Holders(view *plan.View, to string) []Holder {
	held := view.Instance(to).Report.MySQL.Held()
	var all []Holder
	for n := range view.Snapshot.Instances {
		o := &view.Snapshot.Instances[n]
		if !o.Running() || !o.Joined() {
			continue
		}
		if more := view.Comparable(o).Minus(held); !more.IsEmpty() {
			all = append(all, Holder{o.Name, more})
		}
	}
	return all
}
