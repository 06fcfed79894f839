package protocol

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// The causes that only an undo has.
const (
	CauseNotUndoable Cause = "NotUndoable"
	CauseRowsChanged Cause = "RowsChanged"
)

// Undo makes a RestoreJob undo transactions of the Cluster's own archive.
type Undo struct {
	Transactions  Transactions `json:"transactions"`
	SkipConflicts bool         `json:"skipConflicts,omitempty"`
	DryRun        bool         `json:"dryRun,omitempty"`
}

// Transactions are one MySQL GTID set, or single MariaDB GTIDs. A position could not name two of one domain.
type Transactions []gtid.Set

// ParseTransactions reads a MySQL GTID set, or MariaDB GTIDs that are separated by commas.
func ParseTransactions(text string) (all Transactions, err error) {
	if set, err := gtid.Parse(text); err == nil && !set.IsEmpty() {
		return Transactions{set}, nil
	}
	for item := range strings.SplitSeq(text, ",") {
		one, err := gtid.ParseMariaDB(item)
		if err != nil || one.IsEmpty() {
			return nil, errors.New("must be a MySQL GTID set, or MariaDB GTIDs such as 0-1-7,0-1-9; copy them from kubectl cnmsql backup find")
		}
		all = append(all, one)
	}
	return all, nil
}

// Has reports whether a transaction is one of them.
func (t Transactions) Has(one gtid.Set) bool {
	return slices.ContainsFunc(t, func(s gtid.Set) bool {
		return s.Equal(one) || !(Target{GTIDs: s}).IsPosition() && s.Contains(one)
	})
}

// String returns them for a message, which shortens a long list.
func (t Transactions) String() string {
	texts := make([]string, len(t))
	for i, s := range t {
		texts[i] = s.String()
	}
	return fmt.Sprintf("%.200s", strings.Join(texts, ","))
}

// RowCounts count row changes.
type RowCounts struct {
	Inserted int64 `json:"inserted,omitempty"`
	Updated  int64 `json:"updated,omitempty"`
	Deleted  int64 `json:"deleted,omitempty"`
}

// Plus returns the sums.
func (c RowCounts) Plus(other RowCounts) RowCounts {
	return RowCounts{c.Inserted + other.Inserted, c.Updated + other.Updated, c.Deleted + other.Deleted}
}

// Total counts all changes.
func (c RowCounts) Total() int64 { return c.Inserted + c.Updated + c.Deleted }

// String returns the counts that are not zero, as in "2 inserted, 77 deleted".
func (c RowCounts) String() string {
	var parts []string
	for i, n := range []int64{c.Inserted, c.Updated, c.Deleted} {
		if n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", []string{"inserted", "updated", "deleted"}[i]))
		}
	}
	return strings.Join(parts, ", ")
}

// RestoreCommand returns the plugin's command that copies tables, each given as database.table, as they were before a
// transaction. flags is empty, or begins with a space.
func RestoreCommand(namespace, cluster, flags string, tables []string, before gtid.Set) string {
	selection, into := selectionOf(tables)
	return fmt.Sprintf("kubectl cnmsql restore %s --namespace %s%s %s --target-before-gtid %s --into %s --wait",
		cluster, namespace, flags, selection, before, into)
}

// plainTable needs no quoting, for a shell or for the plugin. A * stands for a whole database.
var plainTable = regexp.MustCompile(`^[\w-]+\.([\w-]+|\*)$`)

// selectionOf returns the flag that selects what a transaction changed, and a database for the copy.
func selectionOf(tables []string) (selection, into string) {
	if len(tables) == 0 || slices.ContainsFunc(tables, func(name string) bool { return !plainTable.MatchString(name) }) {
		return "--tables DATABASE.TABLE", "restored"
	}
	database, _, _ := strings.Cut(tables[0], ".")
	into = fmt.Sprintf("%.55s_restored", database)
	switch {
	case !slices.ContainsFunc(tables, func(name string) bool { return strings.HasSuffix(name, ".*") }):
		return "--tables " + strings.Join(tables, ","), into
	case len(tables) == 1:
		return "--databases " + database, into
	}
	return "--tables DATABASE.TABLE", "restored"
}
