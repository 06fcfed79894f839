package job_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

// measureAuthentication gives an upper bound, because two backups differ by more than the effect. Only documents have MACs,
// so it counts all the time that a backup and a restore spend on theirs.
func (b *bench) measureAuthentication(t *testing.T) {
	t.Helper()
	destination, base := b.destination, b.base
	defer func() { b.destination, b.store, b.base = destination, destination.Store, base }()
	b.store.EncryptionKey = newKey(t)
	b.destination.Store, b.destination.ArchiveID = b.store, "authenticated"
	backup := b.measureBackup(t, "base", nil)
	_, restore := b.measureRestore(t, protocol.TargetImmediate)

	started := begin("reading and writing only the documents")
	r, err := repository.Open(b.destination)
	check(t, err)
	_, err = r.Catalog(t.Context())
	check(t, err)
	m, err := r.Manifest(t.Context(), "base")
	check(t, err)
	reading := time.Since(started)
	b.destination.ArchiveID = "documents"
	r, err = repository.Open(b.destination)
	check(t, err)
	check(t, r.Init(t.Context()))
	_, err = r.PutManifest(t.Context(), m)
	check(t, err)
	const baseline = "the same less all time for its documents"
	b.row("authenticated backup", "s", backup.total.Seconds(), (backup.total - time.Since(started)).Seconds(), "<= 1.03", baseline)
	b.row("authenticated restore", "s", restore.total.Seconds(), (restore.total - reading).Seconds(), "<= 1.03", baseline)
}
