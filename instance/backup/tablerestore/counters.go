package tablerestore

import (
	"cmp"
	"context"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/dump/schema"
)

// usage is how clients have used the counters of the destinations since the Job started.
type usage struct {
	counters map[schema.Name]counter
	at       time.Time
	// reserves has the largest reserve that a counter has needed.
	reserves map[schema.Name]int64
}

// firstValue is where the counter of a restored table stood when it was published.
type firstValue struct {
	Table schema.Name `json:"table"`
	Old   replaced    `json:"old"`
	Next  *big.Int    `json:"next"`
}

var integerBits = map[string]uint{"tinyint": 8, "smallint": 16, "mediumint": 24, "int": 32}

// integer reads a number from the server. NULL is 0.
func integer(text string) *big.Int {
	if n, ok := new(big.Int).SetString(text, 10); ok {
		return n
	}
	return new(big.Int)
}

// readCounters returns the counters of those of some tables that exist and have one.
func (p *primary) readCounters(ctx context.Context, tables []schema.Name) (map[schema.Name]counter, error) {
	all := map[schema.Name]counter{}
	for _, name := range tables {
		c, err := p.readCounter(ctx, name)
		if err != nil {
			return nil, fmt.Errorf("reading the counter of %s: %w", name, err)
		}
		if c.next != nil {
			all[name] = c
		}
	}
	return all, nil
}

// readCounter returns the zero value for a table without a counter.
func (p *primary) readCounter(ctx context.Context, name schema.Name) (counter, error) {
	table, err := p.Rows(ctx, "SELECT TABLE_TYPE, AUTO_INCREMENT FROM information_schema.TABLES WHERE "+name.Condition())
	if err != nil || len(table) == 0 {
		return counter{}, err
	}
	if table[0][0] == "SEQUENCE" {
		rows, err := p.Rows(ctx, "SELECT next_not_cached_value, IF(increment < 0, minimum_value, maximum_value), IF(increment = 0, 1, increment),"+
			" cycle_count, cache_size FROM "+name.String())
		if err != nil || len(rows) == 0 {
			return counter{}, err
		}
		r := rows[0]
		return counter{next: integer(r[0]), last: integer(r[1]), step: integer(r[2]), sequence: true, round: integer(r[3]).Int64(), cache: integer(r[4]).Int64()}, nil
	}
	column, err := p.Rows(ctx, "SELECT DATA_TYPE, COLUMN_TYPE FROM information_schema.COLUMNS WHERE "+name.Condition()+" AND EXTRA LIKE '%auto_increment%'")
	if err != nil || len(column) == 0 {
		return counter{}, err
	}
	one, bits := big.NewInt(1), cmp.Or(integerBits[column[0][0]], 64)
	if !strings.Contains(column[0][1], "unsigned") {
		bits--
	}
	last := new(big.Int).Lsh(one, bits)
	return counter{next: integer(cmp.Or(table[0][1], "1")), last: last.Sub(last, one), step: one}, nil
}

// watchCounters reads the counters of live tables, and notes which have moved since the last reading.
func (p *primary) watchCounters(ctx context.Context, tables []schema.Name) error {
	counters, err := p.readCounters(ctx, tables)
	if err != nil {
		return err
	}
	now := usage{counters: counters, at: time.Now(), reserves: map[schema.Name]int64{}}
	for name, c := range counters {
		if earlier, known := p.usage.counters[name]; known {
			now.reserves[name] = max(p.usage.reserves[name], c.reserve(earlier, now.at.Sub(p.usage.at)))
		}
	}
	p.usage = now
	return nil
}

// raiseCounters moves the counters of the restored tables past those of the tables that they replace. An exact
// restore only reads them.
func (p *primary) raiseCounters(ctx context.Context, y *layout) (first []firstValue, err error) {
	var live, ready []schema.Name
	for _, m := range y.moves {
		if m.replaces() {
			live, ready = append(live, m.final), append(ready, m.ready)
		}
	}
	own, err := p.readCounters(ctx, ready)
	if err != nil {
		return nil, err
	}
	// Altering many tables takes time, in which an idle counter can start to move.
	const passes = 3
	for pass, changed := 0, true; changed && pass < passes; pass++ {
		if err := p.watchCounters(ctx, live); err != nil {
			return nil, err
		}
		first, changed = nil, false
		for _, m := range y.moves {
			c, old, reserve := own[m.ready], p.usage.counters[m.final], p.usage.reserves[m.final]
			if c.next == nil || old.next == nil {
				continue
			}
			if old.cache > 1 && old.ahead(c) { // The use of cached values does not show.
				reserve = max(reserve, old.cache)
			}
			if _, needed := c.after(old, reserve/2); needed && !p.job.Exact {
				c, _ = c.after(old, reserve)
				if err := p.write(ctx, c.statement(m.ready)); err != nil {
					return nil, err
				}
				own[m.ready], changed = c, true
			}
			first = append(first, firstValue{m.final, replaced{Aside: m.aside, Kept: m.kept}, c.next})
		}
	}
	return first, nil
}

// checkCounters finds the replaced tables that issued values beyond the first of their successors, and raises those.
func (f *finishing) checkCounters(ctx context.Context) error {
	for _, first := range f.plan.Counters {
		var all map[schema.Name]counter
		err := f.patiently(ctx, "checking the counter of "+first.Table.String(), func() (err error) {
			all, err = f.readCounters(ctx, slices.Compact([]schema.Name{first.Old.Aside, first.Old.Kept, first.Table}))
			return err
		})
		if err != nil {
			return err
		}
		old, c := cmp.Or(all[first.Old.Aside], all[first.Old.Kept]), all[first.Table]
		if old.next == nil || c.next == nil || !old.beyond(first.Next) {
			continue
		}
		f.reissued = append(f.reissued, fmt.Sprintf("%s from %s to %s", first.Table, first.Next, old.next))
		if raised, needed := c.after(old, 0); needed && f.plan.Exact == nil {
			if err := f.tolerate(ctx, f.write(ctx, raised.statement(first.Table))); err != nil {
				return err
			}
		}
	}
	return nil
}
