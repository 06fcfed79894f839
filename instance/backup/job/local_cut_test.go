package job_test

import (
	"crypto/sha256"
	"encoding/json"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/backup/local"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// filesIn returns the hashes of a directory's files, by relative path.
func filesIn(t *testing.T, dir string) map[string][sha256.Size]byte {
	t.Helper()
	files := map[string][sha256.Size]byte{}
	check(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files[strings.TrimPrefix(path, dir)] = sha256.Sum256(read(t, path))
		}
		return err
	}))
	return files
}

func TestADownloadWithAnObjectCutAnywhereIsCompleteOrFailsAndLeavesNothing(t *testing.T) {
	tier.Slow(t)
	dir := untar(t, "testdata/released/03f7e039-mysql.tar.gz")
	var ledger releasedLedger
	check(t, json.Unmarshal(read(t, filepath.Join(dir, "ledger.json")), &ledger))
	store := protocol.Store{Directory: filepath.Join(dir, "store"), EncryptionKey: ledger.EncryptionKey}
	download := func(q local.Request) (map[string][sha256.Size]byte, error) {
		out := t.TempDir()
		defer func() { check(t, os.RemoveAll(out)) }()
		q.Store, q.Cluster, q.Dir = store, "shop", out
		_, err := local.Restore(t.Context(), q)
		files := filesIn(t, out)
		if err == nil { // these have a random password, or a warning about the damage
			delete(files, "/README.txt")
			delete(files, "/my.cnf")
			delete(files, "/init.sql")
		}
		return files, err
	}
	// A damaged base backup is replaced by the older one, with more binary logs.
	fromOlder, err := download(local.Request{BackupID: "first", Target: &protocol.Target{Kind: protocol.TargetLatest}})
	check(t, err)
	random := rand.New(rand.NewPCG(107, 2))
	for _, logical := range []bool{false, true} {
		want, err := download(local.Request{Logical: logical})
		check(t, err)
		failures := 0
		for _, name := range slices.Sorted(maps.Keys(filesIn(t, store.Directory))) {
			if strings.Contains(name, "/logical/") != logical {
				continue
			}
			path := store.Directory + name
			whole := read(t, path)
			n := random.IntN(len(whole))
			check(t, os.WriteFile(path, whole[:n], 0o600))
			switch got, err := download(local.Request{Logical: logical}); {
			case err != nil && len(got) > 0:
				t.Errorf("%s cut to %d bytes: left %d files after the error %v", name, n, len(got), err)
			case err != nil:
				failures++
			case !maps.Equal(got, want) && !maps.Equal(got, fromOlder):
				t.Errorf("%s cut to %d bytes: succeeded with other files than the whole store gives", name, n)
			}
			check(t, os.WriteFile(path, whole, 0o600))
		}
		if failures == 0 {
			t.Errorf("logical %t: no cut was noticed", logical)
		}
	}
}
