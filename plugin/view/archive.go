package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

// Catalog is what the store holds of one Cluster.
type Catalog protocol.CatalogAnswer

// Text lists the base backups and the recoverable time ranges, with those of the archives that it continues.
func (c Catalog) Text(on Screen) string {
	var b strings.Builder
	if fmt.Fprintf(&b, "Archive %s", c.ArchiveID); c.Continues != "" {
		fmt.Fprintf(&b, ", which continues %s", c.Continues)
	}
	b.WriteString("\n\n")
	for _, earlier := range c.Earlier {
		c.Backups, c.Logical = slices.Concat(earlier.Backups, c.Backups), slices.Concat(earlier.Logical, c.Logical)
		c.Windows = slices.Concat(earlier.Windows, c.Windows)
	}
	t := c.table()
	if len(t.rows) == 0 {
		b.WriteString("The store has no base backup.\n")
	} else {
		t.write(&b, on.Width)
	}
	writeLogical(&b, c.Logical, on)
	if len(c.Windows) > 0 {
		b.WriteString("\nRecoverable\n")
	}
	for _, w := range c.Windows {
		fmt.Fprintf(&b, "  %s to %s\n", Stamp(w.From), Stamp(w.To))
	}
	if !c.Disowned.IsEmpty() {
		fmt.Fprintf(&b, "\nDisowned by a failover, never replayed: %s\n", c.Disowned)
	}
	if !c.Missing.IsEmpty() {
		fmt.Fprintf(&b, "\nMissing from the archive: %s\n", c.Missing)
	}
	for _, other := range c.Others {
		fmt.Fprintf(&b, "\nLong-term backups in another archive (recover with --archive-id %s)\n\n", other.ArchiveID)
		Catalog(other).table().write(&b, on.Width)
	}
	return on.Fit(b.String())
}

func (c Catalog) table() *table {
	t := table{head: []string{"ID", "NAME", "CONSISTENT AT", "SERVER", "SIZE", "STATE"}, spare: []string{"SERVER", "NAME", "SIZE"}, prose: 12}
	for _, s := range c.Backups {
		at, state := "-", "usable"+typeRemark(s.BaseID, "")+snapshotRemark(s.Snapshot)
		if !s.ConsistentAt.IsZero() {
			at = Stamp(s.ConsistentAt)
		}
		if s.Expired {
			state += "; no binary logs"
		}
		if s.Unusable != nil {
			state = join("unusable", s.Unusable.Message)
		}
		t.row(s.ID, cmp.Or(s.Name, "-"), at, cmp.Or(s.ServerVersion, "-"), Bytes(s.Size), state)
	}
	t.withKept(c.kept())
	return &t
}

func writeLogical(b *strings.Builder, backups []protocol.StoredBackup, on Screen) {
	if len(backups) == 0 {
		return
	}
	t := table{head: []string{"LOGICAL BACKUP", "NAME", "CONSISTENT AT", "SERVER", "SIZE", "STATE"}, spare: []string{"SERVER", "NAME", "SIZE"}, prose: 12}
	for _, s := range backups {
		at, state := "-", "usable"
		if !s.ConsistentAt.IsZero() {
			at = Stamp(s.ConsistentAt)
		}
		if s.Unusable != nil {
			state = join("unusable", s.Unusable.Message)
		}
		t.row(s.ID, cmp.Or(s.Name, "-"), at, cmp.Or(s.ServerVersion, "-"), Bytes(s.Size), state)
	}
	b.WriteString("\n")
	t.write(b, on.Width)
}

// Matches are the result of a search in the archive.
type Matches protocol.FindAnswer

// Text lists the transactions, oldest first.
func (m Matches) Text(on Screen) string {
	var b strings.Builder
	if m.More {
		b.WriteString("Older transactions match too: raise --limit, or narrow the search.\n\n")
	}
	for _, t := range m.Matches {
		fmt.Fprintf(&b, "%s  %s\n", t.GTID, Stamp(t.Commit))
		if t.BackupID != "" {
			fmt.Fprintf(&b, "  Backup     %s, which selects its history\n", t.BackupID)
		}
		if t.ArchiveID != "" {
			fmt.Fprintf(&b, "  Archive    %s, of an earlier Cluster of this name\n", t.ArchiveID)
		}
		if len(t.Tables) > 0 {
			fmt.Fprintf(&b, "  Tables     %s\n", strings.Join(t.Tables, ", "))
		}
		if t.Rows.Total() > 0 {
			fmt.Fprintf(&b, "  Rows       %s\n", t.Rows)
		}
		if t.Session != 0 {
			fmt.Fprintf(&b, "  Session    %d\n", t.Session)
		}
		fmt.Fprintf(&b, "  Statement  %s\n\n", cmp.Or(t.Statement, "(an empty transaction)"))
	}
	if len(m.Matches) == 0 {
		b.WriteString("No archived transaction matches. Widen --since, or retry if it was committed in the last seconds.\n")
		if !m.ArchivedUntil.IsZero() {
			fmt.Fprintf(&b, "The archive reaches %s.\n", Stamp(m.ArchivedUntil))
		}
	}
	if !m.Missing.IsEmpty() {
		fmt.Fprintf(&b, "Not searched, because they are missing from the archive: %s\n", m.Missing)
	}
	return on.Fit(b.String())
}

// Plan describes a recovery, one fact per line.
func Plan(p protocol.PlanAnswer) []string {
	replay := "Replay nothing."
	if p.Transactions > 0 {
		replay = fmt.Sprintf("Replay up to %s of binary log; transactions: %d.", Bytes(p.BinlogBytes), p.Transactions)
	}
	return []string{
		fmt.Sprintf("Restore backup %s of %s: %s in the store, %s on disk%s.",
			p.Base.ID, Stamp(p.Base.ConsistentAt), Bytes(p.Base.Size), Bytes(p.Base.DataSize), typeRemark(p.Base.BaseID, "")+snapshotRemark(p.Base.Snapshot)),
		replay,
		fmt.Sprintf("Stop at %s with the GTID set %q.", Stamp(p.EndTime), p.End.String()),
	}
}
