package replicacluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// The code in access*.go holds what an instance needs to connect to the source of its replica cluster or import.
//
// The operator sends it, so a changed source or Secret restarts nothing. It is kept in the Pod's shared memory, and
// survives a restart of the container but not of the Pod. No log line or error contains a secret.

const (
	accessFile = "access.json"
	caFile     = "ca.crt"
	certFile   = "tls.crt"
	keyFile    = "tls.key"
)

// AccessFiles are the paths of the TLS files, which mysqld can read. A path is empty if the source has no such file. The
// paths stay the same when the content changes.
type AccessFiles struct{ CA, Cert, Key string }

// AccessOptions configure a AccessStore.
type AccessOptions struct {
	// Dir is a path that only the AccessStore uses. It becomes a link to a directory in memory when needed.
	Dir string
	// Cluster returns the cached Cluster, or nil.
	Cluster func() *api.Cluster
	// Changed is called after a new version is stored.
	Changed func()
	Log     logr.Logger
}

// AccessStore holds the last SourceAccess that the operator sent. It is safe for concurrent use.
type AccessStore struct {
	o AccessOptions
	// writing serializes writes. Readers do not take it, so a slow disk cannot block a report.
	writing sync.Mutex
	access  atomic.Pointer[stored]
	// chosen is the argument of Use, or nil.
	chosen atomic.Pointer[protocol.SourceAccess]
}

// NewAccessStore returns a AccessStore with what an earlier manager of this Pod left in o.Dir.
func NewAccessStore(o AccessOptions) *AccessStore {
	s := &AccessStore{o: o}
	s.access.Store(&stored{})
	if err := s.load(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		o.Log.Info("cannot load the source's credentials; waiting for the operator to send them", "reason", err.Error())
	}
	return s
}

func (s *AccessStore) load() error {
	content, err := os.ReadFile(s.path(accessFile))
	if err != nil {
		return err
	}
	if err := file.MemoryDir(s.o.Dir); err != nil {
		return err
	}
	var a stored
	if json.Unmarshal(content, &a) != nil { // the error could quote a secret
		return errors.New(accessFile + " is not valid JSON")
	}
	// The earlier manager may have been killed between two files.
	if err := s.writeTLS(a.SourceAccess); err != nil {
		return err
	}
	s.access.Store(&a)
	return nil
}

// SetSourceAccess stores a. An empty version removes what is stored. After an error the previous version stays current.
func (s *AccessStore) SetSourceAccess(a protocol.SourceAccess) error {
	if a.Version == "" {
		a = protocol.SourceAccess{}
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	previous := *s.access.Load()
	if a == previous.SourceAccess {
		return nil
	}
	next := previous.replacedBy(a)
	if err := s.write(next); err != nil {
		return fmt.Errorf("storing the source's credentials: %w", errors.Join(err, s.writeTLS(previous.SourceAccess)))
	}
	s.access.Store(&next)
	s.o.Log.Info("the source's connection settings changed", "source", a.Name, "host", a.Host, "version", a.Version)
	s.o.Changed()
	return nil
}

func (s *AccessStore) write(a stored) error {
	if a.Version == "" {
		return file.RemoveMemoryDir(s.o.Dir)
	}
	content, err := json.Marshal(a)
	if err != nil {
		return err
	}
	if err := file.MemoryDir(s.o.Dir); err != nil {
		return err
	}
	if err := s.writeTLS(a.SourceAccess); err != nil {
		return err
	}
	return s.replace(accessFile, string(content))
}

func (s *AccessStore) writeTLS(a protocol.SourceAccess) error {
	return errors.Join(s.replace(caFile, a.CA), s.replace(certFile, a.Cert), s.replace(keyFile, a.Key))
}

// replace writes a file, or removes it if content is empty.
func (s *AccessStore) replace(name, content string) error {
	if content == "" {
		return os.RemoveAll(s.path(name))
	}
	return file.Replace(s.path(name), []byte(content), 0o600)
}

func (s *AccessStore) path(name string) string { return filepath.Join(s.o.Dir, name) }

// Version returns the version that is stored, for the report. It may be of a source that the spec no longer names.
func (s *AccessStore) Version() protocol.SourceAccessVersion { return s.access.Load().Version }

// Current returns the access to the source that the spec names now. It returns false if the spec names no connection,
// or if the operator has not sent the access for it yet.
func (s *AccessStore) Current() (protocol.SourceAccess, bool) { return s.of(s.o.Cluster()) }

func (s *AccessStore) of(c *api.Cluster) (protocol.SourceAccess, bool) {
	a := s.inUse()
	if c == nil || a.Version == "" {
		return protocol.SourceAccess{}, false
	}
	e := source.Entry(c)
	if e == nil || e.ConnectionParameters == nil {
		return protocol.SourceAccess{}, false
	}
	p := e.ConnectionParameters
	if a.Name != e.Name || a.Host != p.Host || a.Port != p.PortNumber() || a.User != p.User || a.SSLMode != p.Mode() {
		return protocol.SourceAccess{}, false
	}
	return a, true
}

// Await waits until Current has an access. It fails only when ctx is done.
func (s *AccessStore) Await(ctx context.Context) (protocol.SourceAccess, error) {
	var a protocol.SourceAccess
	_, err := kube.Await(ctx, s.o.Cluster, func(c *api.Cluster) (ok bool) {
		a, ok = s.of(c)
		return ok
	})
	return a, err
}

// Files returns the TLS files of Current.
func (s *AccessStore) Files() AccessFiles {
	a, _ := s.Current()
	path := func(name, content string) string {
		if content == "" {
			return ""
		}
		return s.path(name)
	}
	return AccessFiles{CA: path(caFile, a.CA), Cert: path(certFile, a.Cert), Key: path(keyFile, a.Key)}
}
