package replicacluster_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/funcr"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/protocol"
)

var first = protocol.SourceAccess{
	Version: "1", Name: "old", Host: "db.example", Port: 3306, User: "repl", SSLMode: api.SSLVerifyIdentity,
	Password: "hunter-password", CA: "ca", Cert: "cert", Key: "hunter-key",
}

type fixture struct {
	replicacluster.AccessOptions
	cluster *api.Cluster
	changes int
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{cluster: &api.Cluster{Spec: api.ClusterSpec{
		Replica:          &api.ReplicaConfiguration{Source: "old"},
		ExternalClusters: []api.ExternalCluster{{Name: "old", ConnectionParameters: &api.ConnectionParameters{Host: "db.example", User: "repl"}}},
	}}}
	f.AccessOptions = replicacluster.AccessOptions{
		Dir: filepath.Join(t.TempDir(), "source"), Cluster: func() *api.Cluster { return f.cluster }, Changed: func() { f.changes++ },
		Log: funcr.New(func(_, line string) {
			if strings.Contains(line, "hunter") {
				t.Errorf("a secret was logged: %s", line)
			}
		}, funcr.Options{}),
	}
	t.Cleanup(func() { _ = file.RemoveMemoryDir(f.Dir) })
	return f
}

func (f *fixture) storeWith(t *testing.T, all ...protocol.SourceAccess) *replicacluster.AccessStore {
	t.Helper()
	s := replicacluster.NewAccessStore(f.AccessOptions)
	for _, a := range all {
		if err := s.SetSourceAccess(a); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func expect(t *testing.T, s *replicacluster.AccessStore, want protocol.SourceAccess) {
	t.Helper()
	if got, ok := s.Current(); got != want || ok != (want.Version != "") || s.Version() != want.Version {
		t.Fatalf("Current() = %+v, %t; want %+v", got, ok, want)
	}
	files := s.Files()
	for _, f := range []struct{ path, want string }{{files.CA, want.CA}, {files.Cert, want.Cert}, {files.Key, want.Key}} {
		if got, _ := os.ReadFile(f.path); string(got) != f.want || (f.path == "") != (f.want == "") {
			t.Errorf("the file %q has %q, want %q", f.path, got, f.want)
		}
	}
}

func TestFilesArePrivateAndOnlyAChangeWakesTheManager(t *testing.T) {
	f := newFixture(t)
	expect(t, f.storeWith(t, first, first), first)
	if f.changes != 1 {
		t.Errorf("%d wake-ups, want 1", f.changes)
	}
	paths, _ := filepath.Glob(filepath.Join(f.Dir, "*"))
	for _, path := range append(paths, f.Dir) {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s is not private: %v, %v", path, info, err)
		}
	}
}

func TestSecretsThatAreNoLongerNeededAreRemoved(t *testing.T) {
	f := newFixture(t)
	key := f.storeWith(t, first).Files().Key
	second := first
	second.Version, second.Cert, second.Key = "2", "", ""
	expect(t, f.storeWith(t, second), second)
	if _, err := os.Stat(key); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the key remains: %v", err)
	}
	expect(t, f.storeWith(t, protocol.SourceAccess{}), protocol.SourceAccess{})
	if _, err := os.Stat(f.Dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the directory remains: %v", err)
	}
}

func TestARestartedManagerRepairsTheFilesOrWaitsForTheOperator(t *testing.T) {
	f := newFixture(t)
	if err := os.WriteFile(f.storeWith(t, first).Files().Cert, []byte("of an interrupted update"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, f.storeWith(t), first)
	if err := os.WriteFile(filepath.Join(f.Dir, "access.json"), []byte(`{"port":"hunter"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, f.storeWith(t), protocol.SourceAccess{})
	expect(t, f.storeWith(t, first), first)
}

func TestAFailedWriteKeepsThePreviousVersion(t *testing.T) {
	f := newFixture(t)
	s := f.storeWith(t, first)
	if err := os.Mkdir(filepath.Join(f.Dir, "access.json.new"), 0o700); err != nil {
		t.Fatal(err)
	}
	second := first
	second.Version, second.CA = "2", "another"
	if s.SetSourceAccess(second) == nil {
		t.Fatal("the write succeeded")
	}
	expect(t, s, first)
}

func TestAccessToAnotherSourceThanTheSpecNamesIsNotCurrent(t *testing.T) {
	for name, change := range map[string]func(*api.ClusterSpec, *api.ExternalCluster){
		"no replica":    func(s *api.ClusterSpec, _ *api.ExternalCluster) { s.Replica = nil },
		"another entry": func(s *api.ClusterSpec, e *api.ExternalCluster) { s.Replica.Source, e.Name = "new", "new" },
		"only a store":  func(_ *api.ClusterSpec, e *api.ExternalCluster) { e.ConnectionParameters = nil },
		"host":          func(_ *api.ClusterSpec, e *api.ExternalCluster) { e.ConnectionParameters.Host = "other.example" },
		"port": func(_ *api.ClusterSpec, e *api.ExternalCluster) {
			e.ConnectionParameters.Port = new(intstr.FromInt32(1))
		},
		"user":    func(_ *api.ClusterSpec, e *api.ExternalCluster) { e.ConnectionParameters.User = "other" },
		"sslMode": func(_ *api.ClusterSpec, e *api.ExternalCluster) { e.ConnectionParameters.SSLMode = api.SSLVerifyCA },
	} {
		f := newFixture(t)
		s := f.storeWith(t, first)
		change(&f.cluster.Spec, &f.cluster.Spec.ExternalClusters[0])
		if a, ok := s.Current(); ok || a != (protocol.SourceAccess{}) || s.Files() != (replicacluster.AccessFiles{}) {
			t.Errorf("%s: the old access is current", name)
		}
	}
}

func TestAwaitEndsWithTheAccessOrTheContext(t *testing.T) {
	s := newFixture(t).storeWith(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := s.Await(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("without an access: %v", err)
		}
		time.AfterFunc(time.Second, func() { _ = s.SetSourceAccess(first) })
		if got, err := s.Await(t.Context()); got != first || err != nil {
			t.Errorf("Await() = %+v, %v", got, err)
		}
	})
}

func TestSecretsAreInMemoryAfterAnUpgradeAndAfterAReboot(t *testing.T) {
	f := newFixture(t)
	inMemory := func(s *replicacluster.AccessStore) string {
		expect(t, s, first)
		dir, err := os.Readlink(f.Dir)
		if filepath.Dir(dir) != "/dev/shm" {
			t.Fatalf("the files are in %q: %v", dir, err)
		}
		return dir
	}
	dir := inMemory(f.storeWith(t, first))
	if err := errors.Join(os.Remove(f.Dir), os.CopyFS(f.Dir, os.DirFS(dir)), os.RemoveAll(dir)); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(inMemory(f.storeWith(t))); err != nil {
		t.Fatal(err)
	}
	inMemory(f.storeWith(t, first))
}
