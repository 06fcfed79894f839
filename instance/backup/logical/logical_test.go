package logical

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"filippo.io/age"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

const day = 24 * time.Hour

// archive is an encrypted archive in a directory.
type archive struct {
	*WithT
	t           *testing.T
	repo        *repository.Repository
	destination protocol.Destination
	// objects has the keys below the archive.
	objects store.Store
}

func newArchive(t *testing.T, dir, id string) archive {
	t.Helper()
	a := archive{WithT: NewWithT(t), t: t, destination: protocol.Destination{Cluster: "shop", ArchiveID: id}}
	identity, err := age.GenerateX25519Identity()
	a.Expect(err).NotTo(HaveOccurred())
	a.destination.Store = protocol.Store{Directory: dir, EncryptionKey: identity.String()}
	a.repo, err = repository.Open(a.destination)
	a.Expect(err).NotTo(HaveOccurred())
	a.Expect(a.repo.Init(t.Context())).To(Succeed())
	a.objects, err = store.Open(protocol.Store{Directory: dir, Path: "shop/" + id})
	a.Expect(err).NotTo(HaveOccurred())
	return a
}

// parts stores a backup without its manifest.
func (a archive) parts(id string, at time.Time, rows []byte) format.Logical {
	u := newUpload(format.Logical{ID: id, ConsistentAt: at}, func(n int, file format.LogicalFile, data []byte) (format.Part, error) {
		return repository.LogicalsOf(a.repo).PutPart(a.t.Context(), id, file, n, data)
	})
	a.Expect(u.file(format.SchemaScript).Write([]byte("schema"))).To(Equal(6))
	a.Expect(u.file(format.RowScript).Write(rows)).To(Equal(len(rows)))
	a.Expect(u.flush()).To(Succeed())
	a.Expect(u.wait()).To(Succeed())
	return u.manifest
}

func (a archive) add(id string, at time.Time) {
	a.Expect(repository.LogicalsOf(a.repo).Complete(a.t.Context(), a.parts(id, at, []byte("rows")))).NotTo(BeEmpty())
}

func (a archive) ids() (ids []string) {
	for o, err := range a.objects.List(a.t.Context(), format.LogicalPrefix, store.Shallow) {
		a.Expect(err).NotTo(HaveOccurred())
		ids = append(ids, o.Key[len(format.LogicalPrefix):len(o.Key)-1])
	}
	return ids
}

func (a archive) cause(id string) protocol.Cause {
	_, err := Find(a.t.Context(), a.repo, id)
	return protocol.CauseOf(err)
}

func TestRangesAreReadAcrossPartsAndDamageIsAnError(t *testing.T) {
	a, rows := newArchive(t, t.TempDir(), "one"), make([]byte, partSize+100)
	a.Expect(rand.NewChaCha8([32]byte{}).Read(rows[partSize-100:])).To(Equal(200))
	m := a.parts("b", time.Now(), rows)
	a.Expect(m.Files[format.RowScript]).To(HaveLen(2))
	open := func() *file {
		return &file{repo: a.repo, manifest: m, name: format.RowScript, meter: store.ReportProgress(func(protocol.Progress) {}).Start("", 0)}
	}
	a.Expect(io.ReadAll(open().section(t.Context(), partSize-50, 120))).To(Equal(rows[partSize-50 : partSize+70]))
	a.Expect(io.ReadAll(open().section(t.Context(), partSize+90, 120))).To(Equal(rows[partSize+90:]))
	var whole bytes.Buffer
	a.Expect(open().writeTo(t.Context(), &whole)).To(Succeed())
	a.Expect(bytes.Equal(whole.Bytes(), rows)).To(BeTrue())

	a.Expect(a.objects.Put(t.Context(), format.LogicalPartKey("b", format.RowScript, 1), []byte("other"), store.PutOptions{})).To(Succeed())
	_, err := io.ReadAll(open().section(t.Context(), partSize-50, 120))
	a.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseObjectDamaged))
}

func TestFindNeverFallsBackOnAnOlderBackup(t *testing.T) {
	dir := t.TempDir()
	a, now := newArchive(t, dir, "one"), time.Now()
	a.Expect(a.cause("")).To(Equal(protocol.CauseBackupNotFound))
	a.add("old", now.Add(-day))
	a.add("new", now)
	a.parts("unfinished", now.Add(day), []byte("rows"))
	a.Expect(Find(t.Context(), a.repo, "")).To(HaveField("ID", "new"))
	a.Expect(a.cause("unfinished")).To(Equal(protocol.CauseBackupNotFound))
	a.Expect(newArchive(t, dir, "one").cause("")).To(Equal(protocol.CauseWrongEncryptionKey))

	a.Expect(a.objects.Delete(t.Context(), format.LogicalPartKey("new", format.RowScript, 0))).To(Succeed())
	a.Expect(a.cause("")).To(Equal(protocol.CauseObjectMissing))
	a.Expect(a.objects.Put(t.Context(), format.LogicalManifestKey("new"), []byte("{"), store.PutOptions{})).To(Succeed())
	a.Expect(a.cause("")).To(Equal(protocol.CauseObjectDamaged))
	a.Expect(a.cause("old")).To(BeEmpty())
}

func TestARequestSelectsOneArchiveAndARecoveryNone(t *testing.T) {
	dir := t.TempDir()
	a, other := newArchive(t, dir, "one"), newArchive(t, dir, "two")
	a.add("first", time.Now())
	q := protocol.Recovery{Store: a.destination.Store, Cluster: "shop", Target: protocol.Target{Kind: protocol.TargetLatest}}
	archiveOf := func(backupID string) string {
		q.BackupID = backupID
		repo, err := repository.ResolveLogical(t.Context(), q)
		if err != nil {
			return string(protocol.CauseOf(err))
		}
		content, err := repo.Catalog(t.Context())
		a.Expect(err).NotTo(HaveOccurred())
		return content.Info.ID
	}
	a.Expect(archiveOf("")).To(Equal("one"))
	other.add("second", time.Now())
	a.Expect([]string{archiveOf(""), archiveOf("second"), archiveOf("third")}).To(Equal([]string{"AmbiguousArchive", "two", "BackupNotFound"}))
	for id, want := range map[string]protocol.Cause{"": protocol.CauseLogicalBackup, "first": protocol.CauseLogicalBackup, "third": protocol.CauseBackupNotFound} {
		q.BackupID = id
		_, _, err := repository.Resolve(t.Context(), q, format.Server{})
		a.Expect(protocol.CauseOf(err)).To(Equal(want), id)
	}
	a.Expect(a.repo.Catalog(t.Context())).To(HaveField("Bases", BeEmpty()))
}

func TestAdoptedVolumesBringTheirLogicalBackups(t *testing.T) {
	open := func(dir, id, adopted string) archive {
		a := archive{WithT: NewWithT(t), t: t}
		var err error
		a.repo, err = repository.Open(protocol.Destination{Store: protocol.Store{Directory: dir}, Cluster: "shop", Namespace: "ns", ArchiveID: id, Adopted: adopted})
		a.Expect(err).NotTo(HaveOccurred())
		a.Expect(a.repo.Init(t.Context())).To(Succeed())
		return a
	}
	dir := t.TempDir()
	a := open(dir, "one", "")
	a.add("first", time.Now())
	archiveOf := func(id string) string {
		repo, err := repository.ResolveLogical(t.Context(), protocol.Recovery{Store: protocol.Store{Directory: dir}, Cluster: "shop", ArchiveID: id})
		a.Expect(err).NotTo(HaveOccurred())
		return repo.ID()
	}
	open(dir, "two", "") // Its Pod has not seen the adoption yet.
	adopter := open(dir, "two", "one")
	a.Expect([]string{archiveOf(""), archiveOf("two")}).To(Equal([]string{"one", "one"}))
	adopter.add("second", time.Now())
	a.Expect([]string{archiveOf(""), archiveOf("two"), archiveOf("one")}).To(Equal([]string{"two", "two", "one"}))
}

func TestRetentionKeepsTheLastUsableBackupAndRemovesOrphans(t *testing.T) {
	a, now := newArchive(t, t.TempDir(), "one"), time.Now().UTC()
	prune := func(after time.Duration, active ...string) time.Time {
		result, err := a.repo.Prune(t.Context(), protocol.PruneJob{Retention: 7 * day, Active: active}, now.Add(after))
		a.Expect(err).NotTo(HaveOccurred())
		return result.LogicalKeptFrom
	}
	a.add("a", now.Add(-30*day))
	a.add("b", now.Add(-20*day))
	a.add("c", now)
	a.add("d", now.Add(time.Hour))
	a.parts("orphan", now, []byte("rows"))
	a.parts("running", now, []byte("rows"))
	a.Expect(a.objects.Delete(t.Context(), format.LogicalPartKey("d", format.RowScript, 0))).To(Succeed())

	a.Expect(prune(2 * time.Hour)).To(BeTemporally("==", now))
	a.Expect(a.ids()).To(Equal([]string{"b", "c", "d", "orphan", "running"}), "an import may still read b")
	a.Expect(prune(100*day, "running")).To(BeTemporally("==", now))
	a.Expect(a.ids()).To(Equal([]string{"c", "d", "running"}))

	a.Expect(a.repo.Delete(t.Context(), protocol.DeleteJob{BackupID: "c", Live: true}, now)).To(BeZero())
	a.Expect(a.ids()).To(Equal([]string{"d", "running"}))
}
