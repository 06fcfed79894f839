package store_test

import (
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

type server struct {
	address, tlsDir string
	ca              *pkitest.Authority
}

func startServer(t *testing.T, dir string, readOnly bool) *server {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	s := &server{address: l.Addr().String(), tlsDir: t.TempDir()}
	s.rotate(t)
	var running errgroup.Group
	running.Go(func() error { return store.ServeOn(t.Context(), l, dir, s.tlsDir, readOnly) })
	t.Cleanup(func() { must(t, running.Wait()) })
	return s
}

// rotate replaces the CA and the server's certificate.
func (s *server) rotate(t *testing.T) {
	s.ca = pkitest.New(t, "ca")
	id := s.ca.Issue(t, pkitest.Leaf{CommonName: api.SubjectStore, IPs: []net.IP{net.IPv4(127, 0, 0, 1)}})
	for name, text := range map[string][]byte{"ca.crt": id.CA, "tls.crt": id.Certificate, "tls.key": id.Key} {
		must(t, os.WriteFile(filepath.Join(s.tlsDir, name), text, 0o600))
	}
}

func (s *server) client(t *testing.T, commonName string) protocol.Store {
	id := s.ca.Issue(t, pkitest.Leaf{CommonName: commonName})
	return protocol.Store{Server: &protocol.StoreServer{Address: s.address, CA: string(id.CA), Certificate: string(id.Certificate), Key: string(id.Key)}}
}

func TestTheServerAcceptsOnlyTheStoresCertificate(t *testing.T) {
	dir := t.TempDir()
	s := startServer(t, dir, false)
	everyCallFails(t, open(t, s.client(t, "cnmsql-replication")), protocol.CauseStoreAccessDenied)
	foreign := (&server{address: s.address, ca: pkitest.New(t, "ca")}).client(t, api.SubjectStore)
	everyCallFails(t, open(t, foreign), protocol.CauseStoreUntrusted)
	foreign.Server.CA = string(s.ca.Certificate)
	everyCallFails(t, store.Hurry(open(t, foreign), time.Minute), protocol.CauseStoreUnreachable)
	wantKeys(t, store.NewDirectory(dir), "", store.Recursive)
}

func TestTheServerReloadsItsCertificatesAndSurvivesBadOnes(t *testing.T) {
	s := startServer(t, t.TempDir(), false)
	wantKeys(t, open(t, s.client(t, api.SubjectStore)), "", store.Recursive)
	s.rotate(t)
	wantKeys(t, open(t, s.client(t, api.SubjectStore)), "", store.Recursive)
	must(t, os.WriteFile(filepath.Join(s.tlsDir, "tls.key"), nil, 0o600))
	wantKeys(t, open(t, s.client(t, api.SubjectStore)), "", store.Recursive)
}

func TestAReadOnlyServerChangesNothing(t *testing.T) {
	dir := t.TempDir()
	must(t, store.NewDirectory(dir).Put(t.Context(), "k", []byte("x"), store.PutOptions{}))
	s := open(t, startServer(t, dir, true).client(t, api.SubjectStore))
	wantCause(t, s.Put(t.Context(), "k", nil, store.PutOptions{}), protocol.CauseStoreAccessDenied)
	wantCause(t, s.Delete(t.Context(), "k"), protocol.CauseStoreAccessDenied)
	if got, err := read(t.Context(), s, "k", store.Range{}); err != nil || got != "x" {
		t.Errorf("%q, %v", got, err)
	}
}

func TestAMissingVolumeIsNotAnEmptyStore(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "unmounted")
	everyCallFails(t, store.NewDirectory(dir), protocol.CauseBucketNotFound)
	everyCallFails(t, open(t, startServer(t, dir, false).client(t, api.SubjectStore)), protocol.CauseBucketNotFound)
}

func TestASymbolicLinkDoesNotLeadOutOfTheDirectory(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	must(t, os.WriteFile(filepath.Join(outside, "k"), []byte("x"), 0o600))
	must(t, os.Symlink(outside, filepath.Join(dir, "link")))
	everyCallFails(t, open(t, protocol.Store{Directory: dir, Path: "link"}), protocol.CauseStoreUnreachable)
}

func TestAKilledWritersFileIsInvisibleAndRemovedWithItsDirectory(t *testing.T) {
	dir := t.TempDir()
	s := store.NewDirectory(dir)
	for name, age := range map[string]time.Duration{"old": 2 * time.Hour, "active": 0} {
		must(t, s.Put(t.Context(), name+"/k", nil, store.PutOptions{}))
		file := filepath.Join(dir, name, store.TemporaryPrefix+"x")
		must(t, os.WriteFile(file, nil, 0o600))
		must(t, os.Chtimes(file, time.Time{}, time.Now().Add(-age)))
		must(t, s.Delete(t.Context(), name+"/k"))
	}
	wantKeys(t, s, "", store.Shallow)
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 || left[0].Name() != "active" {
		t.Errorf("%v, %v", left, err)
	}
}

func TestPutSurvivesTheConcurrentRemovalOfItsDirectory(t *testing.T) {
	s := store.NewDirectory(t.TempDir())
	var writers errgroup.Group
	for _, key := range []string{"a/b/1", "a/b/2", "a/c/3"} {
		writers.Go(func() (err error) {
			for i := 0; i < 30 && err == nil; i++ {
				if err = s.Put(t.Context(), key, nil, store.PutOptions{Immutable: true}); err == nil {
					err = s.Delete(t.Context(), key)
				}
			}
			return err
		})
	}
	must(t, writers.Wait())
}

func TestAFullVolumeHasItsOwnCauseAndAStableMessage(t *testing.T) {
	err := store.FileFailure("writing", "k", &fs.PathError{Op: "write", Path: store.TemporaryPrefix + "random", Err: syscall.ENOSPC})
	if wantCause(t, err, protocol.CauseStoreFull); strings.Contains(err.Error(), "random") {
		t.Error(err)
	}
}

func TestAListingExaminesOnlyTheFilesThatItNeeds(t *testing.T) {
	dir := t.TempDir()
	must(t, os.MkdirAll(filepath.Join(dir, "binlog", "1-1"), 0o700))
	for i := range 1000 {
		must(t, os.WriteFile(filepath.Join(dir, "binlog", "1-1", strconv.Itoa(i)), nil, 0o600))
	}
	for _, tc := range []struct {
		prefix      string
		depth       store.Depth
		limit, want int
	}{
		{"", store.Shallow, 100, 3},
		{"binlog/", store.Shallow, 100, 2},
		{"binlog/", store.Recursive, 10, 11}, // a long listing yields its first key at once
	} {
		if got, err := store.CountStats(dir, tc.prefix, tc.depth, tc.limit); err != nil || got != tc.want {
			t.Errorf("%+v: examined %d files, %v", tc, got, err)
		}
	}
	wantKeys(t, store.NewDirectory(dir), "binlog/1-1/7/", store.Shallow)
}
