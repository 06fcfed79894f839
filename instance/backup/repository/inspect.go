package repository

import (
	"context"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// Inspector finds out which base backups and spans can be read: their objects are listed, its keys open them, and a
// sample of each kind is intact. Recovery and the status use the same checks. It remembers what it has read, so a
// repeated inspection of an intact archive is only a listing. It is not safe for concurrent use.
type Inspector struct {
	r *Repository
	// faults are those of listed objects, by key, and recipients the keys of objects that do not name theirs.
	faults     map[string]*protocol.Failure
	recipients map[string]string
	// sampled has the keys of the parts and manifests that were read as samples.
	sampled      map[string]bool
	sampledChunk bool
	previous     *inventory
	// listed are the chunks that withEnd has just listed.
	listed map[format.Writer][]numbers
	// suspects are the keys of objects that are still to be read again.
	suspects []string
	// unsigned has the fault of a writer whose chunks have no MACs, or nil.
	unsigned map[format.Writer]*protocol.Failure
}

// Inspection is the result for a whole archive.
type Inspection struct {
	format.Findings
	// Stale reports that the base backups or expired.json have changed since the catalog was read.
	Stale bool
	// Incomplete reports that archive.json or the catalog's index must be written again.
	Incomplete bool
	// Outranked reports that readers use another writer's index than the catalog's.
	Outranked bool
}

// Inspector returns one that has read nothing yet.
func (r *Repository) Inspector() *Inspector {
	return &Inspector{
		r: r, faults: map[string]*protocol.Failure{}, recipients: map[string]string{}, sampled: map[string]bool{},
		unsigned: map[format.Writer]*protocol.Failure{},
	}
}

// Inspect checks everything in a catalog, with one listing.
func (i *Inspector) Inspect(ctx context.Context, c format.Catalog) (Inspection, error) {
	v, before := newInventory(c.Bases), i.previous
	authenticated, err := i.r.Authenticated(ctx)
	if err == nil {
		err = i.r.take(ctx, v, "", i.watch(authenticated))
	}
	if err == nil {
		err = i.reread(ctx, c)
	}
	rewrite := false
	if err == nil && authenticated && c.Index != nil {
		rewrite, err = i.indexChanged(ctx, v, c.Index)
	}
	if err != nil {
		return Inspection{}, err
	}
	changed := func(key string) bool { return before != nil && before.documents[key] != v.documents[key] }
	result := Inspection{
		Stale:      v.differs(c) || changed(format.ExpiredKey),
		Incomplete: rewrite || !v.hasDocument(format.InfoKey) || changed(format.InfoKey) || c.Index != nil && !v.hasDocument(format.IndexKey(c.Index.Writer)),
	}
	for key := range v.documents {
		w, isIndex := format.ParseIndexKey(key)
		result.Outranked = result.Outranked || isIndex && c.Index != nil && w.Compare(c.Index.Writer) > 0
	}
	if result.Findings, err = i.examine(ctx, v, c.Bases, c.Index.AllSpans()); err == nil {
		i.previous = v
	}
	return result, err
}

// inspectSome checks some base backups and spans, and lists only their directories.
func (i *Inspector) inspectSome(ctx context.Context, bases []format.Manifest, spans []format.Span) (format.Findings, error) {
	var prefixes []string
	for _, m := range bases {
		if prefixes = append(prefixes, format.BaseDir(m.ID)); m.Base != nil {
			prefixes = append(prefixes, format.BaseDir(m.Base.ID))
		}
	}
	v := newInventory(bases)
	if i.listed != nil {
		v.chunks, i.listed = i.listed, nil
	}
	for _, s := range spans {
		if v.chunks[s.Writer] == nil {
			prefixes = append(prefixes, format.ChunkDir(s.Writer))
		}
	}
	slices.Sort(prefixes)
	for _, prefix := range slices.Compact(prefixes) {
		if err := i.r.take(ctx, v, prefix, func(store.Object) {}); err != nil {
			return format.Findings{}, err
		}
	}
	return i.examine(ctx, v, bases, spans)
}

// note records that an object is unreadable. It returns any error that is not about the object.
func (i *Inspector) note(key string, err error) error {
	if !unreadable(err) {
		return err
	}
	i.faults[key] = protocol.FailureOf(err)
	return nil
}

func (i *Inspector) faulty(key string) bool { return i.faults[key] != nil }

func unreadable(err error) bool {
	return lost(err) || protocol.CauseOf(err) == protocol.CauseWrongEncryptionKey
}

func (i *Inspector) examine(ctx context.Context, v *inventory, bases []format.Manifest, spans []format.Span) (format.Findings, error) {
	for key, fault := range i.faults {
		if fault.Cause == protocol.CauseObjectMissing { // The listing shows a missing object.
			delete(i.faults, key)
		}
	}
	f := format.Findings{Bases: map[string]*protocol.Failure{}}
	sampled := false
	for _, m := range slices.Backward(bases) {
		fault, err := i.base(ctx, v, m, !sampled)
		if fault == nil && err == nil && m.Base != nil {
			fault, err = i.full(ctx, v, m, !sampled)
		}
		if err != nil {
			return f, err
		}
		f.Bases[m.ID], sampled = fault, sampled || fault == nil && i.r.opens(m.Recipient)
	}
	for _, s := range slices.Backward(spans) {
		pieces, err := i.span(ctx, v, s)
		if err != nil {
			return f, err
		}
		if len(pieces) != 1 || pieces[0].Fault != s.Fault || pieces[0].Recipient != s.Recipient || pieces[0].Last != s.Last {
			f.Spans = append(f.Spans, format.SpanFinding{Span: s, Pieces: pieces})
		}
	}
	return f, nil
}

func missing(what string) *protocol.Failure {
	return &protocol.Failure{Cause: protocol.CauseObjectMissing, Message: what + " is missing from the store"}
}

// base returns a base backup's fault, or nil. With sample, it reads one part. A key that the manifest names is judged
// by Catalog.For.
func (i *Inspector) base(ctx context.Context, v *inventory, m format.Manifest, sample bool) (*protocol.Failure, error) {
	switch total := v.parts[m.ID]; {
	case !v.hasDocument(format.ManifestKey(m.ID)):
		return missing(format.ManifestKey(m.ID)), nil
	case total.count < m.PartCount:
		return missing("a part of backup " + m.ID), nil
	case total.size < m.Size: // Some stores list the larger size after their own encryption.
		return protocol.FailureOf(damaged(format.BaseDir(m.ID), "its parts are smaller than recorded")), nil
	case m.PartCount == 0:
		return nil, nil
	}
	last := format.PartKey(m.ID, m.PartCount-1)
	if m.Recipient == "" {
		if _, err := i.recipient(ctx, last, 0); err != nil {
			return nil, err
		}
	}
	if sample && !i.sampled[last] && !i.faulty(last) && i.r.opens(m.Recipient) {
		if err := i.note(last, i.r.verify(ctx, last)); err != nil {
			return nil, err
		}
		i.sampled[last] = true
	}
	if fault := i.faults[format.ManifestKey(m.ID)]; fault != nil {
		return fault, nil
	}
	for key, fault := range i.faults {
		if id, n, ok := format.ParsePartKey(key); ok && id == m.ID && n < m.PartCount {
			return fault, nil
		}
	}
	return nil, nil
}

// recipient finds the key of an object whose encoded content begins at an offset; empty if it has a fault.
func (i *Inspector) recipient(ctx context.Context, key string, offset int64) (string, error) {
	if i.recipients[key] != "" || i.faulty(key) {
		return i.recipients[key], nil
	}
	name, err := i.r.probe(ctx, key, offset)
	i.recipients[key] = name
	return name, i.note(key, err)
}

// span returns a span as it is, or its pieces if some of its chunks are unreadable.
func (i *Inspector) span(ctx context.Context, v *inventory, s format.Span) ([]format.Span, error) {
	if fault, err := i.unauthenticated(ctx, s); fault != nil || err != nil {
		s.Fault = fault
		return []format.Span{s}, err
	}
	if s.Recipient == "" && v.hasChunks(s.Writer, s.First, s.Last) {
		// An earlier version wrote it. Its key may have changed within the span.
		first, err := i.chunk(ctx, s.Writer, s.First)
		if err != nil {
			return nil, err
		}
		last, err := i.chunk(ctx, s.Writer, s.Last)
		switch fault := i.faults[format.ChunkKey(s.Writer, s.Last)]; {
		case err != nil:
			return nil, err
		case first.Recipient != last.Recipient:
			return i.split(ctx, v, s)
		case last.Recipient == "" && fault != nil && fault.Cause == protocol.CauseWrongEncryptionKey:
			s.Fault = fault
			return []format.Span{s}, nil
		}
		s.Recipient = last.Recipient
	}
	if !i.sampledChunk && i.firstFault(v, s) == nil && i.r.opens(s.Recipient) {
		key := format.ChunkKey(s.Writer, s.Last)
		if err := i.note(key, i.r.verify(ctx, key)); err != nil {
			return nil, err
		}
		i.sampledChunk = true
	}
	if i.firstFault(v, s) != nil {
		return i.split(ctx, v, s)
	}
	s.Fault = nil
	return []format.Span{s}, nil
}

// firstFault is that of the span's first unreadable chunk; nil if none is known.
func (i *Inspector) firstFault(v *inventory, s format.Span) *protocol.Failure {
	if len(i.faults) == 0 && v.hasChunks(s.Writer, s.First, s.Last) {
		return nil
	}
	for n := s.First; n <= s.Last; n++ {
		key := format.ChunkKey(s.Writer, n)
		if !v.hasChunks(s.Writer, n, n) {
			return missing(key)
		}
		if fault := i.faults[key]; fault != nil {
			return fault
		}
	}
	return nil
}

// chunk reads a header with its Recipient. It returns the zero value for a chunk with a fault.
func (i *Inspector) chunk(ctx context.Context, w format.Writer, n int64) (format.Chunk, error) {
	key := format.ChunkKey(w, n)
	if i.faulty(key) {
		return format.Chunk{}, nil
	}
	c, body, err := i.r.head(ctx, w, n)
	if err == nil && c.Recipient == "" {
		c.Recipient, err = i.recipient(ctx, key, body)
	}
	if err = i.note(key, err); err != nil || i.faulty(key) {
		return format.Chunk{}, err
	}
	return c, nil
}

func (i *Inspector) split(ctx context.Context, v *inventory, s format.Span) ([]format.Span, error) {
	var readable []format.Chunk
	for n := s.First; n <= s.Last; n++ {
		if !v.hasChunks(s.Writer, n, n) {
			continue
		}
		c, err := i.chunk(ctx, s.Writer, n)
		if err != nil {
			return nil, err
		}
		if c.Number != 0 {
			readable = append(readable, c)
		}
	}
	return s.Split(readable, i.firstFault(v, s)), nil
}
