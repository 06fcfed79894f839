package repository

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// baseKeys lists a directory under base/.
func baseKeys(ctx context.Context, r *Repository, id string) (keys []string, err error) {
	objects, err := r.list(ctx, format.BaseDir(id), store.Recursive)
	for _, o := range objects {
		keys = append(keys, o.Key)
	}
	return keys, err
}

func readLongTerm(ctx context.Context, r *Repository) (format.LongTerm, error) {
	keys, err := baseKeys(ctx, r, format.LongTermID)
	l := format.ParseLongTerm(keys)
	maps.DeleteFunc(l, func(id string, _ []protocol.Tier) bool { return checkNames(id) != nil })
	return l, err
}

// InspectLongTerm returns a catalog of only the backups that c.LongTerm holds, expired or not, with their faults. One
// without a manifest is Unreadable.
func InspectLongTerm(ctx context.Context, r *Repository, c format.Catalog) (held format.Catalog, err error) {
	held = format.Catalog{Info: c.Info, LongTerm: c.LongTerm}
	if held.Bases, held.Unreadable, err = r.manifests(ctx, c.LongTerm.IDs(), c.Bases); err != nil {
		return held, err
	}
	for _, id := range c.LongTerm.IDs() {
		if !held.Has(id) {
			held.Unreadable = append(held.Unreadable, format.Unreadable{ID: id, Failure: *missing(format.ManifestKey(id))})
		}
	}
	found, err := r.Inspector().inspectSome(ctx, held.Bases, nil)
	return r.Opening(held.With(found), format.Server{}), err
}

// LongTermFaults describes the backups with a tier that cannot be restored, given the result of InspectLongTerm.
func LongTermFaults(held format.Catalog) (faults []error) {
	add := func(id string, f *protocol.Failure) {
		if f != nil && len(held.LongTerm[id]) > 0 {
			faults = append(faults, LongTermError(id, f))
		}
	}
	for _, m := range held.Bases {
		add(m.ID, m.Fault)
	}
	for _, u := range held.Unreadable {
		add(u.ID, &u.Failure)
	}
	return faults
}

// LongTermError names the long-term backup that an error is about, and the remedy if its data is unreadable.
func LongTermError(id string, err error) error {
	if unreadable(err) {
		err = fmt.Errorf("%w; repair it, or give it up by deleting %s from the store", err, format.BaseDir(id))
	}
	return fmt.Errorf("long-term backup %s: %w", id, err)
}

// chooseLongTerm returns what is held from now on, and warnings.
func chooseLongTerm(ctx context.Context, r *Repository, c format.Catalog, policy map[protocol.Tier]int) (next format.LongTerm, warnings []string, err error) {
	held, err := InspectLongTerm(ctx, r, c)
	if err != nil {
		return nil, nil, err
	}
	next = c.ChooseLongTerm(policy, held.Bases)
	// The period of an unreadable backup is unknown, so it stays for as long as any of it is left.
	for _, u := range held.Unreadable {
		keys, err := baseKeys(ctx, r, u.ID)
		if err != nil {
			return nil, nil, err
		}
		if len(keys) == 0 || len(c.LongTerm[u.ID]) == 0 {
			continue
		}
		next.Hold(u.ID, c.LongTerm[u.ID]...)
		for _, key := range keys {
			if need, is := format.ParseNeedKey(key); is {
				next.Hold(need.BaseID)
			}
		}
	}
	for _, fault := range LongTermFaults(held) {
		warnings = append(warnings, fault.Error())
	}
	return next, warnings, nil
}

// markLongTerm writes the marks that the store lacks, and returns those that are no longer wanted.
func markLongTerm(ctx context.Context, r *Repository, c format.Catalog, next format.LongTerm) (stale []store.Object, err error) {
	if len(c.LongTerm)+len(next) == 0 {
		return nil, nil
	}
	// A version from before differential backups would ignore the marks.
	if c.Info.Format < format.FormatBases {
		if err := r.InitFormat(ctx, format.FormatBases); err != nil {
			return nil, err
		}
	}
	have, err := baseKeys(ctx, r, format.LongTermID)
	if err != nil {
		return nil, err
	}
	want := next.Keys()
	for _, key := range want {
		if slices.Contains(have, key) {
			continue
		}
		if err := r.store.Put(ctx, r.key(key), []byte("\n"), store.PutOptions{}); err != nil {
			return nil, fmt.Errorf("writing %s: %w", key, err)
		}
	}
	for _, key := range c.LongTerm.Keys() {
		if !slices.Contains(want, key) {
			stale = append(stale, store.Object{Key: key})
		}
	}
	return stale, nil
}

func reportLongTerm(l format.LongTerm) *protocol.LongTermBackups {
	if len(l) == 0 {
		return nil
	}
	report := &protocol.LongTermBackups{}
	for _, id := range l.IDs() {
		for _, tier := range l[id] {
			report.Add(tier, id)
		}
	}
	return report
}
