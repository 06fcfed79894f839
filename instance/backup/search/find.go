package search

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Find returns the newest transactions that match, including those that the Cluster inherited from earlier Clusters of
// the same name.
func Find(ctx context.Context, own repository.Archive, q protocol.FindQuery) (*protocol.FindAnswer, error) {
	if q.Limit < 1 || q.Limit > protocol.MaxFindLimit {
		return nil, fmt.Errorf("limit: %d is not between 1 and %d", q.Limit, protocol.MaxFindLimit)
	}
	found, err := find(ctx, own, q)
	if err != nil || own.Content.Index != nil && (found.More || own.ExistedAt(q.Since)) {
		return found, err
	}
	archived := own.Content.Index != nil
	for a, err := range own.Ancestors(ctx) {
		if err != nil {
			return nil, err
		}
		older, err := find(ctx, a, q)
		if err != nil {
			return nil, fmt.Errorf("the earlier archive %s: %w", a.ID(), err)
		}
		// Adopted volumes bring their binary logs, so both archives can have a transaction. The earlier one has its backup.
		found.Matches = slices.DeleteFunc(found.Matches, func(m protocol.Match) bool {
			return slices.ContainsFunc(older.Matches, func(o protocol.Match) bool { return o.GTID.Equal(m.GTID) && o.Statement == m.Statement })
		})
		for n := range older.Matches {
			older.Matches[n].ArchiveID = a.ID()
		}
		all := slices.Concat(older.Matches, found.Matches)
		found.Matches, found.More = all[max(0, len(all)-q.Limit):], older.More || len(all) > q.Limit
		found.Missing, archived = found.Missing.Union(older.Missing), archived || a.Content.Index != nil
		if archived && (found.More || a.ExistedAt(q.Since)) {
			break
		}
	}
	if !archived {
		return nil, protocol.Failf(protocol.CauseObjectMissing, "no binary log has been archived; set spec.backup.continuousArchiving.enabled")
	}
	return found, nil
}

// find searches the histories of one archive, from the newest back.
func find(ctx context.Context, a repository.Archive, q protocol.FindQuery) (found *protocol.FindAnswer, err error) {
	histories := a.Content.Histories()
	if a.Inherited != nil {
		histories = histories[:1] // A GTID set does not show which history it is from.
	}
	for _, c := range histories {
		older, err := findIn(ctx, a, c, q)
		if err != nil {
			return nil, err
		}
		for n := range older.Matches {
			if len(histories) > 1 {
				older.Matches[n].BackupID = backupBefore(c, older.Matches[n].GTID)
			}
		}
		if found == nil {
			found = older
		} else {
			all := slices.Concat(older.Matches, found.Matches)
			found.Matches, found.More = all[max(0, len(all)-q.Limit):], older.More || len(all) > q.Limit
		}
		if found.More {
			break
		}
	}
	return found, nil
}

// relevant returns the part of a set that belongs to the Cluster's history.
func relevant(a repository.Archive, set gtid.Set) gtid.Set {
	if a.Inherited == nil {
		return set
	}
	return set.Intersect(*a.Inherited)
}

// backupBefore is the newest base backup of a history that lacks a transaction, else its oldest; empty without any.
func backupBefore(c format.Catalog, transaction gtid.Set) (id string) {
	for _, m := range c.Usable() {
		if id == "" || !format.LineNumbers(m.GTIDs).Contains(format.LineNumbers(transaction)) {
			id = m.ID
		}
	}
	return id
}

// findIn searches one history. It reads spans from the newest back, and stops once no older one can change the answer.
func findIn(ctx context.Context, a repository.Archive, c format.Catalog, q protocol.FindQuery) (*protocol.FindAnswer, error) {
	r := a.Repository
	if c.Index == nil {
		return &protocol.FindAnswer{Matches: []protocol.Match{}}, nil
	}
	f := &finder{query: q, reader: eventReader{filter: newFilter(q)}}
	defer f.reader.close()
	f.answer = protocol.FindAnswer{Matches: []protocol.Match{}, ArchivedUntil: c.Index.Until, Missing: format.PlainPosition(relevant(a, c.Index.Missing))}
	spans := slices.Clone(c.Index.Spans)
	slices.Reverse(spans) // Of two with the same time, the later one was written last.
	slices.SortStableFunc(spans, func(a, b format.Span) int { return b.LastCommit.Compare(a.LastCommit) })
	skip := c.Index.Disowned
	for _, s := range spans {
		if f.answer.More && s.LastCommit.Before(f.answer.Matches[0].Commit) {
			break
		}
		want := relevant(a, s.GTIDs.Minus(skip))
		if want.IsEmpty() || !f.overlaps(s.FirstCommit, s.LastCommit) {
			continue
		}
		// MariaDB's commit times are whole seconds, so the order of the spans must break ties.
		newer := f.answer.Matches
		f.answer.Matches = []protocol.Match{}
		if err := eachOfSpan(ctx, r, s, want, f.consider); err != nil {
			return nil, err
		}
		f.answer.Matches, skip = append(f.answer.Matches, newer...), skip.Union(s.GTIDs)
		f.trim()
	}
	return &f.answer, nil
}

type finder struct {
	query  protocol.FindQuery
	reader eventReader
	answer protocol.FindAnswer
}

func (f *finder) overlaps(first, last time.Time) bool {
	return !last.Before(f.query.Since) && (f.query.Until.IsZero() || !first.After(f.query.Until))
}

// trim keeps the newest matches.
func (f *finder) trim() {
	slices.SortStableFunc(f.answer.Matches, func(a, b protocol.Match) int { return a.Commit.Compare(b.Commit) })
	if extra := len(f.answer.Matches) - f.query.Limit; extra > 0 {
		f.answer.Matches, f.answer.More = slices.Delete(f.answer.Matches, 0, extra), true
	}
}

// consider adds a transaction to the answer if it matches.
func (f *finder) consider(t *Transaction) error {
	if !f.overlaps(t.Commit, t.Commit) {
		return nil
	}
	if err := t.read(f.reader.transaction); err != nil {
		return err
	}
	if m, ok := f.reader.match(); ok {
		m.GTID, m.Commit = t.GTID, t.Commit.UTC()
		if f.answer.Matches = append(f.answer.Matches, m); len(f.answer.Matches) >= 2*f.query.Limit {
			f.trim()
		}
	}
	return nil
}
