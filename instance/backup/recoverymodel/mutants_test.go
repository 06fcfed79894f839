package recoverymodel

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

// A mutant replaces text in one shipped file, whose path is relative to this package.
type mutant struct {
	name, file, old, new string
	want                 code
}

var mutants = []mutant{
	{
		"the status repeats what the archiver remembers", "../archiver/check.go",
		"t.adopt(t.catalog.With(found.Findings))", "", brokenPromise,
	},
	{
		"a GTID is taken for an identity", "../format/origin.go",
		"if a == nil || b == nil {", "if true {", wrongData,
	},
	{
		"a name is taken for an identity", "../format/lineage.go",
		"case child.Info.Namespace != parent.Info.Namespace:", "case false:", wrongData,
	},
	{
		"a successor does not wait for the writer", "../format/succession.go",
		"if !now.Before(a.StoppedBy) {", "if true {", secondWriter,
	},
	{
		"replay allows engines that the source did not", "../../../internal/mysql/flavor/replay.go",
		`"--innodb-strict-mode=OFF",`, `"--loose-disabled-storage-engines=", "--loose-enforce-storage-engine=",`, wrongData,
	},
	{
		"MariaDB's timestamps are taken for commit times", "../archiver/cut.go",
		"if c.server.MariaDB != nil {", "if false {", wrongData,
	},
	{
		"retention ignores differential backups", "../repository/prune.go",
		".Keeping(needs, now)", ".Keeping(needs[:0], now)", baseRemoved,
	},
	{
		"a deletion ignores a running differential backup", "../repository/needs.go",
		"format.ParseNeedKey(o.Key); is {", "format.ParseNeedKey(o.Key); is && false {", baseRemoved,
	},
	{
		"the status does not check the base of a differential backup", "../repository/inspect.go",
		"if fault == nil && err == nil && m.Base != nil {", "if false {", brokenPromise,
	},
	{
		"a manifest is taken for its snapshot", "../format/snapshot.go",
		"&& !available.Has(m.Snapshot) {", "&& false {", snapshotMisused,
	},
	{
		"retention deletes the snapshot at the start of the window", "../../../internal/protocol/recoverable/snapshot.go",
		"consistentAt.Before(keptFrom.Truncate(time.Microsecond)) &&", "", snapshotRemoved,
	},
	{
		"a long-term backup does not hold its full backup", "../format/longterm.go",
		"next.Hold(m.Base.ID)", "", notAlone,
	},
	{
		"the months of different years are confused", "../format/longterm.go",
		"100*t.Year() + int(t.Month())", "int(t.Month())", wrongTiers,
	},
}

// Each mutant is compiled into a test binary of its own, so the shipped code has no switches.
func TestRandomHistoriesCatchEachMutant(t *testing.T) {
	mysqltest.Extended(t)
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			source := must(os.ReadFile(m.file))
			dir := t.TempDir()
			mutated, overlay := filepath.Join(dir, "mutated.go"), filepath.Join(dir, "overlay.json")
			check(os.WriteFile(mutated, bytes.Replace(source, []byte(m.old), []byte(m.new), 1), 0o600))
			check(os.WriteFile(overlay, must(json.Marshal(map[string]map[string]string{"Replace": {must(filepath.Abs(m.file)): mutated}})), 0o600))
			out, _ := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlay,
				"-run", "TestRandomHistoriesRecover", ".", "-histories", "3000", "-failures", "3").CombinedOutput()
			if !bytes.Contains(out, []byte(m.want)) {
				t.Errorf("no history violates %q:\n%s", m.want, out)
			}
		})
	}
}

func TestEachMutantMatchesTheCode(t *testing.T) {
	for _, m := range mutants {
		source, err := os.ReadFile(m.file)
		if n := bytes.Count(source, []byte(m.old)); err != nil || n != 1 {
			t.Errorf("%s has %q %d times, want once (error: %v): update the mutant", m.file, m.old, n, err)
		}
	}
}
