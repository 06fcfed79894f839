package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/text/redact"
	"cnmsql.co/operator/internal/text/shortlist"
)

// appliers returns the busy applier threads. Unless the instance is known to lag, it leaves out brief work.
func (e replicaReading) appliers() []activity.Session {
	if e.sample == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(e.sample.Sessions), func(s activity.Session) bool {
		return s.Kind != activity.Applier || !e.lags() && s.Age() < int64(LagsFrom.Seconds())
	})
}

func (e replicaReading) session(id int64) activity.Session {
	if n := slices.IndexFunc(e.sample.Sessions, func(s activity.Session) bool { return s.ID == id }); n >= 0 {
		return e.sample.Sessions[n]
	}
	return activity.Session{ID: id}
}

// roots follows a session's waits to those whose blocker is no applier and does not wait itself.
func (e replicaReading) roots(id int64, seen map[int64]bool) (roots []activity.Wait) {
	for _, w := range e.sample.Waits {
		if w.Waiter != id || seen[w.Blocker] {
			continue
		}
		seen[w.Blocker] = true
		if slices.ContainsFunc(e.sample.Waits, func(next activity.Wait) bool { return next.Waiter == w.Blocker }) {
			for _, root := range e.roots(w.Blocker, seen) {
				root.Probable = root.Probable || w.Probable
				roots = append(roots, root)
			}
		} else if e.session(w.Blocker).Kind != activity.Applier {
			roots = append(roots, w)
		}
	}
	return roots
}

func locked(e replicaReading) *Lag {
	var waits []activity.Wait
	seen := map[int64]bool{}
	for _, applier := range e.appliers() {
		waits = append(waits, e.roots(applier.ID, seen)...)
	}
	if len(waits) == 0 {
		return nil
	}
	return e.describeWaits("its applier waits", waits)
}

// describeWaits names the holder of the first of some waits, and the remedy. who is the start of the message.
func (e replicaReading) describeWaits(who string, waits []activity.Wait) *Lag {
	named := slices.DeleteFunc(slices.Clone(waits), func(w activity.Wait) bool { return w.Blocker == 0 })
	if len(named) == 0 {
		return because(Locked, "%s for %s (%s), and the server does not name the holder; "+
			"look for LOCK TABLES, a backup or a prepared XA transaction", who, lockText(waits[0]), e.session(waits[0].Waiter).State)
	}
	first, held, others := named[0], "held", "blockers"
	if first.Probable {
		held, others = "probably held", "candidates"
	}
	holder := e.session(first.Blocker)
	l := because(Locked, "%s for %s, %s by %s", who, lockText(first), held, describe(holder))
	for _, w := range named {
		l.Blockers = append(l.Blockers, w.Blocker)
	}
	if len(named) > 1 {
		l.Message += "; other " + others + ": " + shortlist.Of(l.Blockers[1:])
	}
	switch {
	case holder.Kind == activity.Operator:
		l.Cause, l.Message = Paused, l.Message+"; that session is the operator's, as for a backup or verify"
	case first.Probable:
		l.Message += "; the server does not name the holder, so check the session before you kill it"
	default:
		l.Message += fmt.Sprintf("; to stop that session: %s -- -e '%s'", e.client, flavor.Flavor(e.cluster.Spec.Flavor).KillSoftly(holder.ID))
	}
	return l
}

func lockText(w activity.Wait) string {
	if w.Object == "" {
		return fmt.Sprintf("a %s lock", w.Lock)
	}
	return fmt.Sprintf("a %s lock on %s", w.Lock, excerpt(w.Object))
}

func describe(s activity.Session) string {
	if s.User == "" {
		return fmt.Sprint("session ", s.ID)
	}
	state, before := "running", ": "
	if s.Idle {
		state, before = "idle", " after: "
	}
	text := fmt.Sprintf("session %d (%s, %s for %ds", s.ID, excerpt(s.User+"@"+s.Host), state, s.Seconds)
	if s.Statement != "" {
		text += before + statement(s)
	}
	return text + ")"
}

// excerpt is the start of a text, on one line.
func excerpt(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if short := fmt.Sprintf("%.100s", text); short != text {
		return short + "…"
	}
	return text
}

// statement is the start of a session's statement, without its values.
func statement(s activity.Session) string { return excerpt(redact.Values(s.Statement)) }

func isDDL(statement string) bool {
	r := sqltoken.Mode{MariaDBComments: true}.Reader(statement)
	if r.Take("SET", "STATEMENT") {
		r.SkipPast("FOR")
	}
	return r.Is("ALTER", "CREATE", "DROP", "OPTIMIZE", "RENAME", "REPAIR", "TRUNCATE")
}

func runsDDL(e replicaReading) *Lag {
	for _, s := range e.appliers() {
		if !isDDL(s.Statement) {
			continue
		}
		running := ""
		if s.Transaction != nil { // The session's own time includes the lag.
			running = fmt.Sprintf(" for %ds so far", s.Transaction.Seconds)
		}
		return because(DDL, "its applier runs DDL%s, and later transactions wait for it%s: %s", running, e.backlogText(" (%s)"), statement(s))
	}
	return nil
}

// largeTransaction names the running transaction with the most rows. Those that wait to commit after it are as old, and
// may have more rows.
func largeTransaction(e replicaReading) *Lag {
	large := slices.DeleteFunc(e.appliers(), func(s activity.Session) bool {
		t := s.Transaction
		return s.Queued || t == nil || t.Seconds < int64(LagsFrom.Seconds()) && t.RowsModified < activity.LargeRows
	})
	if len(large) == 0 {
		return nil
	}
	s := slices.MaxFunc(large, func(a, b activity.Session) int {
		return cmp.Compare(a.Transaction.RowsModified, b.Transaction.RowsModified)
	})
	return because(LargeTransaction, "its applier has been in one transaction%s for %ds (rows changed so far: %d%s): %s; %s",
		onTables(e.sample.Tables[s.ID]), s.Transaction.Seconds, s.Transaction.RowsModified, e.backlogText("; %s"),
		cmp.Or(statement(s), excerpt(s.State)), cmp.Or(e.keylessHint(s), "a restart would begin it again"))
}

// untimedStatement returns a statement that an applier runs on a table without a known transaction, or "".
func (e replicaReading) untimedStatement() string {
	for _, s := range e.appliers() {
		if !s.Queued && s.Transaction == nil && len(e.sample.Tables[s.ID]) > 0 {
			return statement(s)
		}
	}
	return ""
}

// backlogText puts the size of the backlog in a format. It is empty if that is unknown.
func (e replicaReading) backlogText(format string) string {
	if e.unapplied == 0 {
		return ""
	}
	return fmt.Sprintf(format, fmt.Sprint("transactions not applied: ", e.unapplied))
}

// appliedTables returns the tables that any applier works on.
func (e replicaReading) appliedTables() (all []activity.UsedTable) {
	for _, s := range e.appliers() {
		for _, t := range e.sample.Tables[s.ID] {
			if !slices.Contains(all, t) {
				all = append(all, t)
			}
		}
	}
	return all
}

func onTables(tables []activity.UsedTable) string {
	if len(tables) == 0 {
		return ""
	}
	return " on " + shortlist.Of(tables)
}

// keylessHint names the first table without a key in which one of the appliers searches for rows, or is empty. A
// transaction that only inserts searches for none, and has no row locks.
func (e replicaReading) keylessHint(appliers ...activity.Session) string {
	for _, s := range appliers {
		for _, t := range e.sample.Tables[s.ID] {
			if t.Keyless && s.Transaction != nil && s.Transaction.RowsLocked > 0 {
				return fmt.Sprintf("%s has no primary key, so each updated or deleted row may need a table scan", t)
			}
		}
	}
	return ""
}
