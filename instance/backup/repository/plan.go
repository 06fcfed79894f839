package repository

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Plan plans a recovery from this archive, and inspects the objects of the plan. If some are unreadable, it plans again
// without them. The plan's base has its Parts.
func (r *Repository) Plan(ctx context.Context, c format.Catalog, backupID string, t protocol.Target) (format.Plan, error) {
	inspector := r.Inspector()
	var err error
	switch {
	case c.Retains(backupID):
		c, err = retained(ctx, r, c, backupID, t)
	case t.Kind == protocol.TargetLatest:
		c, err = inspector.withEnd(ctx, c)
	}
	if err != nil {
		return format.Plan{}, err
	}
	for {
		c = r.Opening(c, format.Server{})
		reader := &planReader{r: r, inspector: inspector, headers: map[string][]format.Chunk{}}
		plan, refusal := c.Plan(reader.bind(ctx), backupID, t)
		bases := []format.Manifest{plan.Base}
		if refusal != nil {
			// A refusal names what can be recovered instead, which must not depend on a backup that is known to be lost.
			if bases, plan.Spans = implicated(c), reader.failed; len(bases)+len(plan.Spans) == 0 {
				return format.Plan{}, refusal
			}
		}
		found, err := inspector.inspectSome(ctx, bases, plan.Spans)
		switch {
		case err != nil:
			return format.Plan{}, err
		case found.Faulty():
			c = c.With(found) // Each round rules out at least one base or chunk.
		case refusal != nil:
			return format.Plan{}, refusal
		default:
			plan.Base, err = withParts(ctx, r, plan.Base)
			return plan, err
		}
	}
}

// implicated returns the backups without a fault that share their full backup with one that has a fault.
func implicated(c format.Catalog) []format.Manifest {
	full := func(m format.Manifest) string {
		if m.Base != nil {
			return m.Base.ID
		}
		return m.ID
	}
	suspect := map[string]bool{}
	for _, m := range c.Bases {
		if m.Fault != nil {
			suspect[full(m)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(c.Bases), func(m format.Manifest) bool { return m.Fault != nil || !suspect[full(m)] })
}

// WithEnd completes a catalog for a recovery to the latest point: it finds out whether the end of the archive is lost.
func (r *Repository) WithEnd(ctx context.Context, c format.Catalog) (format.Catalog, error) {
	return r.Inspector().withEnd(ctx, c)
}

// withEnd is WithEnd that keeps its listing for the next inspectSome. Weeks of chunks take a minute to list.
func (i *Inspector) withEnd(ctx context.Context, c format.Catalog) (_ format.Catalog, err error) {
	if c.Truncated == nil {
		c.Truncated, err = i.truncated(ctx, c.Index)
	}
	if err != nil || c.Truncated == nil && !c.IndexLost() {
		return c, err
	}
	v := newInventory(nil)
	err = i.r.take(ctx, v, format.BinlogPrefix, func(store.Object) {})
	c.LastStored = v.newest
	return c, err
}

// truncated returns a failure if a chunk after the index is missing although the writer had stored it.
func (i *Inspector) truncated(ctx context.Context, x *format.Index) (*protocol.Failure, error) {
	if x == nil {
		return nil, nil
	}
	v := newInventory(nil)
	if err := i.r.take(ctx, v, format.ChunkDir(x.Writer), func(store.Object) {}); err != nil {
		return nil, err
	}
	// Chunks of an unfinished transaction, or ones stored since the index was read, follow without a hole.
	expected, runs := x.Next, v.chunks[x.Writer]
	i.listed = v.chunks
	for _, run := range runs {
		if run.first <= expected {
			expected = max(expected, run.last+1)
			continue
		}
		switch last, err := i.r.header(ctx, x.Writer, runs[len(runs)-1].last); {
		case err == nil && !last.Confirms(expected):
			return nil, nil // Its upload had not finished, so the archive ends before it.
		case err != nil && !lost(err):
			return nil, err
		}
		// A listing that runs beside a writer may skip a new chunk.
		if _, err := i.r.header(ctx, x.Writer, expected); lost(err) {
			return protocol.FailureOf(err), nil
		} else if err != nil {
			return nil, err
		}
		expected = run.last + 1
	}
	return nil, nil
}

// planReader reads chunks for one attempt at a plan, and remembers where that failed.
type planReader struct {
	r         *Repository
	inspector *Inspector
	headers   map[string][]format.Chunk
	current   format.Span
	failed    []format.Span
}

func (p *planReader) bind(ctx context.Context) format.Reader {
	return format.Reader{
		Headers: func(s format.Span) (_ []format.Chunk, err error) {
			id := format.ChunkKey(s.Writer, s.First)
			if p.current = s; p.headers[id] == nil {
				p.headers[id], err = p.r.headers(ctx, s)
			}
			if unreadable(err) {
				p.failed = append(p.failed, s)
				err = errors.Join(err, p.findDamage(ctx, s))
			}
			return p.headers[id], err
		},
		Transactions: func(c format.Chunk) ([]format.Transaction, error) {
			list, err := p.r.transactions(ctx, c)
			if unreadable(err) {
				p.failed = append(p.failed, p.current)
				p.inspector.faults[format.ChunkKey(c.Writer, c.Number)] = protocol.FailureOf(err)
			}
			return list, err
		},
	}
}

// findDamage lets the inspector read the headers of a span, since a listing does not show a damaged one.
func (p *planReader) findDamage(ctx context.Context, s format.Span) error {
	for n := s.First; n <= s.Last; n++ {
		if _, err := p.inspector.chunk(ctx, s.Writer, n); err != nil {
			return err
		}
	}
	return nil
}

// Last returns the last of some transactions in a span, and the history before it.
func (r *Repository) Last(ctx context.Context, s format.Span, of gtid.Set) (last format.Transaction, before gtid.Set, err error) {
	chunks, err := r.headers(ctx, s)
	if err != nil {
		return last, before, err
	}
	for _, c := range slices.Backward(chunks) {
		if c.GTIDs.Intersect(of).IsEmpty() {
			continue
		}
		list, err := r.transactions(ctx, c)
		history := c.Before
		for _, t := range list {
			if of.Contains(t.GTID) {
				last, before = t, history
			}
			history = history.Union(t.GTID)
		}
		return last, before, err
	}
	return last, before, nil
}

// transactions lists those that end in a chunk.
func (r *Repository) transactions(ctx context.Context, c format.Chunk) ([]format.Transaction, error) {
	if c.Continued {
		return []format.Transaction{c.Timed(0, format.Transaction{GTID: c.GTIDs, Logged: c.Position, Commit: c.FirstCommit})}, nil
	}
	e, err := r.events(ctx, c.Writer, c.Number)
	if err != nil {
		return nil, err
	}
	var list []format.Transaction
	line := format.LineOf(c.GTIDs)
	scanner, err := binlog.NewScanner(bytes.NewReader(e.Data), c.Description)
	for err == nil {
		var t binlog.Transaction
		if t, err = scanner.Next(); err == nil {
			list = append(list, c.Timed(len(list), format.Transaction{GTID: line.Last(t.GTID), Logged: t.GTID, Commit: t.Commit}))
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, damaged(format.ChunkKey(c.Writer, c.Number), err.Error())
	}
	return list, nil
}
