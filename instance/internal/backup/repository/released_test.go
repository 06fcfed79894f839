package repository_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"cnmsql.co/operator/instance/internal/backup/format"
	"cnmsql.co/operator/instance/internal/backup/repository"
	"cnmsql.co/operator/instance/internal/backup/store"
	"cnmsql.co/operator/instance/internal/testing/mysqltest"
	"cnmsql.co/operator/instance/internal/testing/storetest"
	"cnmsql.co/operator/instance/protocol"
)

const compat = "../../../../compat/"

// Each release is compiled with testdata/released, and runs its own retention and deletions on today's archive.
func TestReleasesRefuseAnArchiveWithADifferentialBackup(t *testing.T) {
	mysqltest.Extended(t)
	f := newFixture(t)
	f.full("full")
	f.commit(3, 3*day)
	f.flush()
	plain, differential := t.TempDir(), t.TempDir()
	f.copyTo(plain)
	f.start("daily")()
	f.copyTo(differential)

	releases, err := os.ReadFile(compat + "releases")
	must(t, err)
	for commit := range strings.SplitSeq(strings.TrimSpace(string(releases)), "\n") {
		if strings.HasPrefix(commit, "#") {
			continue
		}
		t.Run(commit[:8], func(t *testing.T) {
			program := buildReleased(t, commit)
			for _, task := range []string{"read", "backup", "prune", "delete-live", "delete", "delete-all"} {
				if got := run(t, "", program, differential, task); got != "UnknownFormat" {
					t.Errorf("%s: got %q", task, got)
				}
			}
			if got := run(t, "", program, plain, "read"); got != "" {
				t.Errorf("reading an archive of full backups: got %q", got)
			}
			for _, key := range f.memory.Keys() {
				if data, err := os.ReadFile(filepath.Join(differential, key)); err != nil || string(data) != string(f.memory.Bytes(key)) {
					t.Errorf("%s has changed: %v", key, err)
				}
			}
		})
	}
}

func buildReleased(t *testing.T, commit string) string {
	t.Helper()
	source := t.TempDir()
	run(t, "", compat+"extract.sh", commit, source)
	if _, err := os.Stat(filepath.Join(source, "instance/internal/repository")); err != nil {
		t.Skip("this release has no backups, or it knows differential ones")
	}
	must(t, os.CopyFS(filepath.Join(source, "instance/released"), os.DirFS("testdata/released")))
	run(t, source, "go", "build", "-o", "released", "./instance/released")
	return filepath.Join(source, "released")
}

func run(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, args...)
	c.Dir = dir
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v: %s", program, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// The release knows differential backups and no long-term ones. Its clock is ten years ahead.
func TestAReleaseKeepsLongTermBackups(t *testing.T) {
	mysqltest.Extended(t)
	source, dir := t.TempDir(), t.TempDir()
	run(t, "", compat+"extract.sh", "868a20a2a281d600851418cf95c308614d865be8", source)
	text, err := os.ReadFile("testdata/released/main.go")
	must(t, err)
	moved := strings.Replace(string(text), "internal/repository", "internal/backup/repository", 1)
	must(t, os.CopyFS(filepath.Join(source, "instance/released"), fstest.MapFS{"main.go": {Data: []byte(moved)}}))
	run(t, source, "go", "build", "-o", "released", "./instance/released")

	f := newFixture(t)
	plain, err := store.NewCodec("")
	must(t, err)
	f.memory = storetest.NewMemory()
	f.begin(plain, format.Info{ID: "first", Cluster: "c1"})
	f.full("full")
	f.full("base")
	f.commit(1, 31*day)
	f.start("april")()
	f.full("ordinary")
	f.full("newest")
	f.flush()
	f.keep(policy{"monthly": 2}, 0)
	f.copyTo(dir)
	for _, task := range []string{"read", "backup", "prune", "delete-live", "delete", "prune-later"} {
		if got := run(t, "", filepath.Join(source, "released"), dir, task); got != "" {
			t.Errorf("%s: got %q", task, got)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, archive, format.PartKey("ordinary", 0))); err == nil {
		t.Error("the release has not applied its retention")
	}
	for _, id := range []string{"full", "april"} {
		q := protocol.Recovery{Store: protocol.Store{Directory: dir}, Cluster: "c1", BackupID: id, Target: immediate}
		if _, _, err := repository.Resolve(t.Context(), q, format.Server{}); err != nil {
			t.Errorf("backup %s: %v", id, err)
		}
	}
}
