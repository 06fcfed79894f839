package job

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/protocol"
)

// recoveredFrom mounts the store of a Cluster that was recovered from parent's archive to end, and creates its archive.
func recoveredFrom(t *testing.T, parent protocol.Destination, id, end string) (string, protocol.Destination, *repository.Repository) {
	d := parent
	d.ArchiveID, d.Adopted, d.Parent, d.ParentEnd = id, "", parent.ArchiveID, end
	return created(t, d)
}

// created mounts a destination, and creates its archive.
func created(t *testing.T, d protocol.Destination) (string, protocol.Destination, *repository.Repository) {
	t.Helper()
	dir := t.TempDir()
	text, err := json.Marshal(d)
	must(t, errors.Join(err, os.WriteFile(filepath.Join(dir, protocol.ArchiveFile), text, 0o600)))
	r, err := repository.Open(d)
	must(t, err)
	must(t, r.Init(t.Context()))
	return dir, d, r
}

// testInheritedHistory recovers the archive of history to its sixth transaction, and that recovery again.
func testInheritedHistory(t *testing.T, parent protocol.Destination, all []binlog.Transaction) {
	source, _ := mounted(t)
	text, err := json.Marshal(parent)
	must(t, errors.Join(err, os.WriteFile(filepath.Join(source, protocol.ArchiveFile), text, 0o600)))
	end := ask(t, source, protocol.Query{Plan: &protocol.PlanQuery{Target: protocol.Target{Kind: protocol.TargetGTID, GTIDs: all[5].GTID}}}).Plan.End

	child, d, _ := recoveredFrom(t, parent, "child", end.String())
	grandchild, _, _ := recoveredFrom(t, d, "grandchild", end.String())
	d = parent
	d.ArchiveID, d.Adopted = "adopter", parent.ArchiveID
	adopter, d, adopted := created(t, d)
	earlier, err := search.Open(t.Context(), parent)
	must(t, err)
	_, err = adopted.PutManifest(t.Context(), format.Manifest{
		ID: "own", Method: format.MethodClone, GTIDs: end.Position(), Timeline: earlier.Content.Timeline(), ConsistentAt: all[8].Commit,
	})
	must(t, err)
	afterAdopter, _, _ := recoveredFrom(t, d, "after-adopter", end.String())
	dirs := []string{child, grandchild, adopter, afterAdopter}
	if !(protocol.Target{GTIDs: end}).IsPosition() {
		// A released version did not record the end of the recovery.
		released, _, r := recoveredFrom(t, parent, "released", "")
		_, err := r.PutManifest(t.Context(), format.Manifest{ID: "own", Method: format.MethodClone, GTIDs: end, ConsistentAt: all[8].Commit})
		must(t, err)
		dirs = append(dirs, released)
	}
	for _, dir := range dirs {
		for _, c := range []struct {
			limit int
			want  []int
			more  bool
		}{{20, []int{1, 3, 4, 5}, false}, {2, []int{4, 5}, true}} {
			a := ask(t, dir, protocol.Query{Find: &protocol.FindQuery{Table: "orders", Limit: c.limit}})
			same := func(m protocol.Match, n int) bool {
				return m.GTID.Equal(all[n].GTID) && m.ArchiveID == parent.ArchiveID
			}
			if a.Find == nil || !slices.EqualFunc(a.Find.Matches, c.want, same) || a.Find.More != c.more {
				t.Errorf("limit %d: %+v, %v", c.limit, a.Find, a.Failure)
			}
		}
		for _, c := range []struct {
			query        protocol.PlanQuery
			transactions uint64
			refusal      protocol.Cause
		}{
			{query: protocol.PlanQuery{Target: protocol.Target{Kind: protocol.TargetBeforeGTID, GTIDs: all[4].GTID}}, transactions: 4},
			{query: protocol.PlanQuery{Target: protocol.Target{Kind: protocol.TargetTime, Time: all[2].Commit.Add(all[3].Commit.Sub(all[2].Commit) / 2)}}},
			{query: protocol.PlanQuery{BackupID: "first", Target: protocol.Target{Kind: protocol.TargetImmediate}}},
			{query: protocol.PlanQuery{ArchiveID: parent.ArchiveID, Target: protocol.Target{Kind: protocol.TargetGTID, GTIDs: all[7].GTID}}, transactions: 8},
			{query: protocol.PlanQuery{Target: protocol.Target{Kind: protocol.TargetGTID, GTIDs: all[7].GTID}}, refusal: protocol.CauseTargetDisowned},
			{query: protocol.PlanQuery{BackupID: "last", Target: protocol.Target{Kind: protocol.TargetImmediate}}, refusal: protocol.CauseTargetDisowned},
		} {
			switch a := ask(t, dir, protocol.Query{Plan: &c.query}); {
			case c.query.Target.IsPosition() && dir == adopter && a.Failure != nil && a.Failure.Cause == protocol.CauseTargetBeyondArchive && c.refusal != "":
				// MariaDB may yet give that number to a transaction of the adopter.
			case c.refusal != "":
				if a.Failure == nil || a.Failure.Cause != c.refusal {
					t.Errorf("%+v: %+v, %v", c.query, a.Plan, a.Failure)
				}
			case a.Plan == nil || a.Plan.ArchiveID != parent.ArchiveID || c.transactions > 0 && a.Plan.Transactions != c.transactions:
				t.Errorf("%+v: %+v, %v", c.query, a.Plan, a.Failure)
			}
		}
	}
	if a := ask(t, child, protocol.Query{Plan: &protocol.PlanQuery{Target: protocol.Target{Kind: protocol.TargetLatest}}}); a.Plan != nil {
		t.Errorf("the latest point is the parent's: %+v", a.Plan)
	}
}
