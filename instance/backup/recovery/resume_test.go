package recovery

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
)

func TestACheckpointServesOnlyItsOwnPlan(t *testing.T) {
	upTo := func(n string) gtid.Set {
		set, _ := gtid.Parse("11111111-1111-1111-1111-111111111111:1-" + n)
		return set
	}
	plan := func() format.Plan {
		base := format.Manifest{ID: "daily", Parts: []format.Part{{SHA256: "a"}}, Base: &format.Base{Parts: []format.Part{{SHA256: "b"}}}}
		return format.Plan{ArchiveID: "u", Base: base, End: upTo("9"), Spans: []format.Span{{First: 1, Last: 4}}}
	}
	dir := t.TempDir()
	for _, c := range []struct {
		name               string
		change             func(*Restore)
		download, replayed bool
	}{
		{"the same plan", func(*Restore) {}, true, true},
		{"a later end", func(r *Restore) { r.Plan.End, r.Plan.Spans[0].Last = upTo("12"), 5 }, true, true},
		{"an earlier end", func(r *Restore) { r.Plan.End = upTo("8") }, true, false},
		{"the same GTIDs from another writer", func(r *Restore) { r.Plan.Spans[0].Writer.Term++ }, true, false},
		{"another backup", func(r *Restore) { r.Plan.Base.ID = "other" }, false, false},
		{"another archive", func(r *Restore) { r.Plan.ArchiveID = "other" }, false, false},
		{"other parts of the full backup", func(r *Restore) { r.Plan.Base.Base.Parts[0].SHA256 = "c" }, false, false},
		{"a forgotten checkpoint", func(*Restore) { _ = Forget(dir) }, false, false},
		{"a torn checkpoint", func(*Restore) { _ = os.Truncate(filepath.Join(dir, checkpointFile), 20) }, false, false},
	} {
		for state, want := range map[*replayed]bool{nil: c.download, {End: plan().End, Spans: plan().Spans}: c.replayed} {
			r := Restore{Plan: plan(), DataDir: dir, Resumable: true}
			// Unlike save, this does not sync the file system.
			text, err := json.Marshal(checkpoint{Base: fingerprint(r.Plan), Replayed: state})
			if err = errors.Join(err, os.WriteFile(filepath.Join(dir, checkpointFile), text, 0o600)); err != nil {
				t.Fatal(err)
			}
			if c.change(&r); r.CanResume() != want {
				t.Errorf("%s, replayed %t: want %t", c.name, state != nil, want)
			}
		}
	}
}
