package activity

import (
	"cmp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/text/redact"
)

// routineSeconds is the age below which the operator's own sessions are left out.
const routineSeconds = 2

func (r *results) transactions() (open []Transaction) {
	for _, row := range r.rows["transaction"] {
		open = append(open, Transaction{
			id: row.text(0), session: row.number(1), waits: row.number(2) == 1,
			Seconds: max(0, row.number(3)), RowsLocked: row.number(4), RowsModified: row.number(5),
		})
	}
	return open
}

// sessions removes the sessions from the results and returns them.
func (r *results) sessions() (sessions []Session) {
	last := map[int64]string{}
	for _, row := range r.rows["last"] {
		last[row.number(0)] = row.text(1)
	}
	for _, row := range r.rows["session"] {
		s := Session{
			ID: row.number(0), Kind: Client, User: row.text(2), Host: row.text(3), Database: row.text(4), Idle: row.number(5) == 1,
			Seconds: max(0, row.number(6)), State: row.text(7), Statement: row.text(8), waitsForMetadata: row.number(9) == 1, Committing: row.number(10) == 1,
			Queued: row.number(11) == 1,
		}
		if s.Idle {
			s.Statement = cmp.Or(last[s.ID], s.Statement)
		}
		s.Statement = redact.Passwords(s.Statement)
		if row.number(1) == 1 {
			s.Kind = Applier
		} else if strings.HasPrefix(s.User, "cnmsql_") {
			s.Kind = Operator
		}
		sessions = append(sessions, s)
	}
	delete(r.rows, "session")
	return sessions
}

// missing returns the sessions that are still to be read: blockers, then those with the oldest transactions.
func missing(known []Session, waits []Wait, lockers []int64, open []Transaction) (ids []int64) {
	seen := map[int64]bool{0: true}
	for _, s := range known {
		seen[s.ID] = true
	}
	add := func(id int64) {
		if !seen[id] && len(ids) < maxSessions {
			seen[id], ids = true, append(ids, id)
		}
	}
	for _, w := range waits {
		add(w.Blocker)
	}
	for _, id := range lockers {
		add(id)
	}
	for _, t := range open {
		add(t.session)
	}
	return ids
}

// combine gives sessions their transactions, sorts them, and adds the waits that the server did not explain.
func combine(sessions []Session, open []Transaction, waits []Wait) ([]Session, []Wait) {
	bySession := map[int64]*Transaction{}
	for _, t := range slices.Backward(open) {
		bySession[t.session] = &t
	}
	for n := range sessions {
		sessions[n].Transaction = bySession[sessions[n].ID]
	}
	slices.SortFunc(sessions, func(a, b Session) int { return cmp.Or(cmp.Compare(b.Age(), a.Age()), cmp.Compare(a.ID, b.ID)) })
	waits = append(waits, probableWaits(sessions, waits)...)
	involved := map[int64]bool{}
	for _, w := range waits {
		involved[w.Waiter], involved[w.Blocker] = true, true
	}
	return slices.DeleteFunc(sessions, func(s Session) bool { return s.routine() && !involved[s.ID] }), waits
}

func (s Session) routine() bool { return s.Kind == Operator && s.Age() < routineSeconds }
