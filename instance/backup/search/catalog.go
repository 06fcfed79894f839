package search

import (
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/protocol"
)

// Catalog describes an archive. Backups with an unreadable manifest come last.
func Catalog(c format.Catalog) *protocol.CatalogAnswer {
	a := &protocol.CatalogAnswer{ArchiveID: c.Info.ID, Continues: c.Info.Predecessor(), Backups: []protocol.StoredBackup{}}
	var usable []format.Manifest
	for _, history := range c.Histories() {
		usable = append(usable, history.Usable()...)
	}
	for _, m := range c.Bases {
		b := storedBackup(m)
		if b.Unusable = m.Fault; !slices.ContainsFunc(usable, func(u format.Manifest) bool { return u.ID == m.ID }) {
			b.Unusable = &protocol.Failure{Cause: protocol.CauseTargetDisowned, Message: "it holds transactions that a failover or a reset disowned"}
		}
		a.Backups = append(a.Backups, b)
	}
	for _, u := range c.Unreadable {
		a.Backups = append(a.Backups, protocol.StoredBackup{ID: u.ID, Unusable: &u.Failure})
	}
	a.Windows, _ = c.Windows()
	if c.Index != nil {
		a.Disowned, a.Missing = format.PlainPosition(c.Index.Disowned), format.PlainPosition(c.Index.Missing)
	}
	return a
}

// withLongTerm puts the held backups that a catalog lacks before its own, and adds the tiers.
func withLongTerm(own []protocol.StoredBackup, c, held format.Catalog) []protocol.StoredBackup {
	all := slices.DeleteFunc(Catalog(held).Backups, func(b protocol.StoredBackup) bool { return c.Has(b.ID) })
	all = append(all, own...)
	for i, b := range all {
		all[i].KeptAs, all[i].Expired = c.LongTerm[b.ID], c.Expired.HasBase(b.ID)
	}
	return all
}

// Plan describes a recovery.
func Plan(p format.Plan) *protocol.PlanAnswer {
	last := p.Last()
	a := &protocol.PlanAnswer{ArchiveID: last.ArchiveID, Base: storedBackup(p.Base), End: format.PlainPosition(last.End), EndTime: last.EndTime}
	for _, part := range p.Parts() {
		a.Transactions += part.End.Minus(part.Base.GTIDs).Count()
		for _, s := range part.Spans {
			a.BinlogBytes += s.DataSize
		}
	}
	return a
}

func storedBackup(m format.Manifest) protocol.StoredBackup {
	b := protocol.StoredBackup{
		ID: m.ID, Name: m.Name, ServerVersion: m.Server.Version, ConsistentAt: m.ConsistentAt, GTIDs: m.Plain(), Size: m.Size, DataSize: m.DataSize,
		Snapshot: m.Snapshot,
	}
	if m.Base != nil {
		b.BaseID = m.Base.ID
	}
	return b
}
