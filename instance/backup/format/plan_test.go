package format

import (
	"slices"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func hour(h float64) time.Time { return start.Add(time.Duration(h * float64(time.Hour))) }

// forked commits every half hour and has backups just after 09:00 and 11:30. A failover at noon disowns 1:24; then
// 2:1 is committed and archived.
func forked() (w *world, early, late string) {
	w = newWorld()
	w.commit(18, 30*time.Minute)
	early = w.backup(0)
	w.commit(5, 30*time.Minute)
	late = w.backup(0)
	w.commit(1, 30*time.Minute)
	w.archive(4)
	w.failover(1)
	w.commit(1, time.Minute)
	w.archive(4)
	return w, early, late
}

func TestEachTargetChoosesItsBaseAndItsEnd(t *testing.T) {
	w, early, late := forked()
	for name, c := range map[string]struct {
		backupID string
		target   protocol.Target
		base     string
		end      gtid.Set
	}{
		"a time between the backups":   {"", at(hour(11.1)), early, set(1, "1-22")},
		"the very time of a commit":    {"", at(w.log[19].Commit), early, set(1, "1-20")},
		"a time on the dead branch":    {"", at(hour(12.01)), late, set(1, "1-23")},
		"the latest point":             {"", latest, late, set(1, "1-23").Union(set(2, "1"))},
		"the latest from a named base": {early, latest, early, set(1, "1-23").Union(set(2, "1"))},
		"the newest backup":            {"", immediate, late, set(1, "1-23")},
		"a named backup":               {early, immediate, early, set(1, "1-18")},
		"before a GTID":                {"", protocol.Target{Kind: protocol.TargetBeforeGTID, GTIDs: set(1, "23")}, early, set(1, "1-22")},
	} {
		if p, err := w.plan(c.backupID, c.target); err != nil || p.Base.ID != c.base || !p.End.Equal(c.end) {
			t.Errorf("%s: base %s, end %s, error %v; want %s and %s", name, p.Base.ID, p.End, err, c.base, c.end)
		}
	}
	if p, _ := w.plan("", at(hour(11.1))); !p.EndTime.Equal(w.log[21].Commit) {
		t.Errorf("the end time is %s, want the commit time of 1:22", p.EndTime)
	}
}

func TestARefusalNamesItsCauseAndWhatIsRecoverable(t *testing.T) {
	w, _, late := forked()
	byGTID := func(s gtid.Set) protocol.Target { return protocol.Target{Kind: protocol.TargetGTID, GTIDs: s} }
	for name, c := range map[string]struct {
		backupID string
		target   protocol.Target
		want     protocol.Cause
	}{
		"a time after the archive's end": {"", at(hour(12.5)), protocol.CauseTargetBeyondArchive},
		"a time before the first backup": {"", at(hour(8)), protocol.CauseTargetBeforeBackup},
		"a time before the named backup": {late, at(hour(11)), protocol.CauseTargetBeforeBackup},
		"a disowned transaction":         {"", byGTID(set(1, "1-24")), protocol.CauseTargetDisowned},
		"an unknown transaction":         {"", byGTID(set(7, "1")), protocol.CauseTargetBeyondArchive},
		"a transaction within the base":  {"", byGTID(set(1, "3")), protocol.CauseTargetBeforeBackup},
		"an unknown backup":              {"other", immediate, protocol.CauseBackupNotFound},
	} {
		_, err := w.plan(c.backupID, c.target)
		if protocol.CauseOf(err) != c.want || !strings.Contains(err.Error(), "targetTime from 2026-03-01T09:00:01Z to 2026-03-01T12:01:02Z") {
			t.Errorf("%s: %s (%v), want %s with the window", name, protocol.CauseOf(err), err, c.want)
		}
	}
}

func TestAGapIsAnErrorUntilABackupBridgesIt(t *testing.T) {
	w := newWorld()
	w.backup(0)
	w.commit(2, time.Minute)
	w.archive(1)
	w.commit(2, time.Minute)
	w.lose()
	w.commit(2, time.Minute)
	w.archive(1)
	if _, err := w.plan("", latest); protocol.CauseOf(err) != protocol.CauseTargetInGap {
		t.Fatalf("got %v, want a gap", err)
	}
	w.backup(0)
	w.archive(1)
	windows, recoverable := w.Windows()
	if p, err := w.plan("", latest); err != nil || !p.End.Equal(set(1, "1-6")) || !recoverable || len(windows) != 2 {
		t.Errorf("end %s, error %v, recoverable %t, windows %v; want everything, and two windows", p.End, err, recoverable, windows)
	}
}

func TestBranchesAreNotMixedBeforeAnArchiverHasSeenTheFork(t *testing.T) {
	w := newWorld()
	w.backup(0)
	w.commit(3, time.Minute)
	w.archive(1)
	stale := w.Index
	w.failover(1)
	w.commit(2, time.Minute)
	w.backup(0)
	w.Index = stale
	if p, err := w.plan("", latest); err != nil || !p.End.Equal(union(w.log)) {
		t.Errorf("end %s, error %v; want %s", p.End, err, union(w.log))
	}
}

func TestABackupOfTheDeadBranchIsNotUsed(t *testing.T) {
	w := newWorld()
	w.commit(3, time.Minute)
	dead := w.backup(0)
	w.failover(1)
	if _, err := w.plan(dead, immediate); protocol.CauseOf(err) != protocol.CauseTargetDisowned || !w.Forked() {
		t.Errorf("error %v, forked %t; want the backup refused and the fork reported", err, w.Forked())
	}
	if revived := w.Takeover(3, set(1, "1-3"), uuid(1)); !revived.Disowned.IsEmpty() {
		t.Errorf("%s stays disowned after its holder was promoted", revived.Disowned)
	}
}

func TestAPrimaryDoesNotDisownItsOwnWaitingCommit(t *testing.T) {
	w := newWorld()
	w.commit(3, time.Minute)
	w.backup(0)
	if got := w.Disown(set(1, "1-2"), uuid(1)); !got.IsEmpty() {
		t.Errorf("disowned %s", got)
	}
}

func TestTheLastUsableBackupNeverExpires(t *testing.T) {
	const week = 7 * 24 * time.Hour
	w := newWorld()
	w.commit(3, 2*time.Hour)
	old := w.backup(0)
	w.commit(3, 2*time.Hour)
	only := w.backup(0)
	w.commit(9, 24*time.Hour)
	w.archive(1)
	if w.Needs(old, week, w.now) || !w.Needs(only, week, w.now) || w.Needs(only, 0, w.now) {
		t.Error("the window needs the newer backup and only that; without retention either can be deleted")
	}
	w.prune(week)
	if p, err := w.plan("", latest); err != nil || p.Base.ID != only || len(w.Bases) != 1 || len(w.Index.Spans) != 10 {
		t.Errorf("base %s, error %v, %d bases and %d spans; want the newer base with the spans from it on", p.Base.ID, err, len(w.Bases), len(w.Index.Spans))
	}
	if !w.Needs(only, 0, w.now) {
		t.Error("the last backup may be deleted")
	}
}

func TestArchivesOfOneNameMustFormOneLine(t *testing.T) {
	of := func(id, parent string) Catalog {
		return Catalog{Info: Info{ID: id, Parent: parent}, Bases: []Manifest{{ID: "b"}}}
	}
	line, err := Lineage([]Catalog{of("a", ""), {Info: Info{ID: "empty", Parent: "a"}}, of("c", "empty"), {Info: Info{ID: "new"}}})
	if err != nil || !slices.EqualFunc(line, []string{"c", "a"}, func(c Catalog, id string) bool { return c.Info.ID == id }) {
		t.Errorf("got %v, %v; want c, then a", line, err)
	}
	adopter := Catalog{Info: Info{ID: "b", Adopted: "a"}, Bases: []Manifest{{ID: "b"}}}
	if line, err := Lineage([]Catalog{of("a", ""), adopter, of("c", "b")}); err != nil || len(line) != 3 || line[0].Info.ID != "c" {
		t.Errorf("with an adoption: got %v, %v; want c, b and a", line, err)
	}
	for name, all := range map[string][]Catalog{
		"unrelated": {of("a", ""), of("b", "")},
		"siblings":  {of("a", ""), of("b", "a"), of("c", "a")},
	} {
		if _, err := Lineage(all); protocol.CauseOf(err) != protocol.CauseAmbiguousArchive {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}

func TestAChoiceOfArchivesBeginsWithTheLastActive(t *testing.T) {
	at := func(id string, day int) Catalog {
		return Catalog{Info: Info{ID: id}, Bases: []Manifest{{ConsistentAt: time.Date(2030, 1, day, 0, 0, 0, 0, time.UTC)}}}
	}
	if got := Describe([]Catalog{at("a", 1), at("b", 3), at("c", 2)}); !strings.HasPrefix(got, "b (") {
		t.Errorf("got %q, want b first", got)
	}
}

func TestOnlyTheSameSeriesWithTheSameFixedOptionsRestoresABackup(t *testing.T) {
	server := func(version, pageSize string) Server {
		return Server{Flavor: "mysql", Version: version, Options: map[string]string{"innodb_page_size": pageSize}}
	}
	for _, c := range []struct {
		server Server
		ok     bool
	}{
		{server("8.4.3", "16384"), true}, {server("8.4.5-5", "16384"), true},
		{server("8.4.2", "16384"), false}, {server("9.7.4", "16384"), false}, {server("8.4.3", "4096"), false},
	} {
		if err := c.server.Restores(server("8.4.3", "16384")); (err == nil) != c.ok {
			t.Errorf("%v: got %v", c.server, err)
		}
	}
}
