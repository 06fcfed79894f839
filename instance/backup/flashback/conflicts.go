package flashback

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"

	"cnmsql.co/operator/internal/text/shortlist"
)

// shownKeys is how many rows a message names.
const shownKeys = 5

// Conflicts are the rows that are no longer as the transactions left them, or that another changed between two of them.
type Conflicts struct {
	Count int64
	rows  []string
}

// String returns the count, and names some rows.
func (c Conflicts) String() string {
	if c.Count == 1 {
		return "1 row has changed since: " + c.rows[0]
	}
	return fmt.Sprintf("%d rows have changed since: %s", c.Count, shortlist.Sample(c.rows, int(c.Count)))
}

// findConflicts adds the table's conflicts, and marks their images. With lock, the live rows stay locked until the
// transaction ends, and so do the gaps of those that are absent.
func (u *Undo) findConflicts(ctx context.Context, t *table, lock bool, found *Conflicts) error {
	query := t.conflictQuery(u.transactions > 1)
	if lock {
		query += " FOR UPDATE"
	}
	t.conflicting = make([]uint64, t.count/32+1)
	err := u.session.Each(ctx, query, func(values []sql.RawBytes) error {
		n, err := strconv.ParseInt(string(values[0]), 10, 64)
		if err != nil || n < 0 || n >= 2*t.count {
			return fmt.Errorf("the staged row %q is none of the transactions'", values[0])
		}
		t.conflicting[n/64] |= 1 << (n % 64)
		if isLast := string(values[1]) == "1"; isLast {
			if found.Count++; len(found.rows) < shownKeys {
				found.rows = append(found.rows, t.row(string(values[2])))
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("comparing the rows of %s: %w", t.name, err)
	}
	return nil
}

func (t *table) conflicts(image int64) bool { return t.conflicting[image/64]&(1<<(image%64)) != 0 }

// conflictQuery selects every image of each key with a conflict: its n, whether it is the key's last, and the key. If the
// last image follows a change, the live row must equal it. Otherwise there must be none.
func (t *table) conflictQuery(severalTransactions bool) string {
	exists := "l." + t.key[0].Quoted() + " IS NOT NULL"
	same := join(t.stored(), " AND ", func(c column) string { return c.identical(c.live("l"), "s."+c.name()) })
	conflict, interrupted := fmt.Sprintf("IF(s.n %% 2 = 1, NOT (%s AND %s), %[1]s)", exists, same), ""
	if severalTransactions {
		interrupted = fmt.Sprintf(" LEFT JOIN (%s) i ON %s", t.interruptedQuery(), t.sameKey("i", "s"))
		conflict += " OR i." + t.key[0].name() + " IS NOT NULL"
	}
	return fmt.Sprintf("SELECT STRAIGHT_JOIN a.n, a.n = s.n, %s FROM (SELECT %s, MAX(n) AS n FROM %s GROUP BY %[2]s) g"+
		" JOIN %[3]s s ON %s AND s.n = g.n LEFT JOIN %s l ON %s%s JOIN %[3]s a ON %[8]s WHERE %s",
		t.keyText(), t.keyNames(), t.staged, t.sameKey("s", "g"), t.name, t.liveKey(), interrupted, t.sameKey("a", "s"), conflict)
}

// interruptedQuery selects the keys whose row another transaction changed between two images. Without that, images before
// and after a change alternate, and each change finds the row as the last one left it.
func (t *table) interruptedQuery() string {
	same := join(t.stored(), " AND ", func(c column) string { return c.identical("p."+c.name(), "q."+c.name()) })
	return fmt.Sprintf("SELECT DISTINCT STRAIGHT_JOIN %s FROM (SELECT %s, n, LAG(n) OVER (PARTITION BY %[2]s ORDER BY n) AS earlier FROM %s) w"+
		" JOIN %[3]s p ON %s AND p.n = w.earlier JOIN %[3]s q ON %[5]s AND q.n = w.n WHERE p.n %% 2 = q.n %% 2 OR q.n %% 2 = 0 AND NOT (%s)",
		join(t.key, ", ", func(c column) string { return "w." + c.name() }), t.keyNames(), t.staged, t.sameKey("p", "w"), t.sameKey("q", "w"), same)
}
