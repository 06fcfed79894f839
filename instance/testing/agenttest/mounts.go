package agenttest

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

// Mount is a directory in the kubelet's format: the link "..data" points to the current version.
type Mount struct {
	t       *testing.T
	Dir     string
	version int
}

// NewMount returns an empty Mount.
func NewMount(t *testing.T) *Mount { return &Mount{t: t, Dir: t.TempDir()} }

// Write creates a new version. files maps each name in the mount to the file with its content.
func (m *Mount) Write(files map[string]string) {
	m.t.Helper()
	m.version++
	name := "..v" + strconv.Itoa(m.version)
	must := func(err error) {
		m.t.Helper()
		if err != nil {
			m.t.Fatal(err)
		}
	}
	must(os.Mkdir(filepath.Join(m.Dir, name), 0o700))
	for file, from := range files {
		b, err := os.ReadFile(from)
		must(err)
		must(os.WriteFile(filepath.Join(m.Dir, name, file), b, 0o600))
		if _, err := os.Lstat(filepath.Join(m.Dir, file)); err != nil {
			must(os.Symlink(filepath.Join("..data", file), filepath.Join(m.Dir, file)))
		}
	}
	must(os.Symlink(name, filepath.Join(m.Dir, "..new")))
	must(os.Rename(filepath.Join(m.Dir, "..new"), filepath.Join(m.Dir, "..data")))
}

// PairFiles returns the files of a TLS Secret.
func PairFiles(p mysqltest.Pair) map[string]string {
	return map[string]string{"tls.crt": p.Cert, "tls.key": p.Key}
}

// ManagerFiles returns the files of the manager's TLS Secret.
func ManagerFiles(p mysqltest.Pair, ca string) map[string]string {
	return map[string]string{"tls.crt": p.Cert, "tls.key": p.Key, "ca.crt": ca}
}

// Mounts are all certificate mounts of a Pod.
type Mounts struct {
	Manager, Server, Replication, Trust *Mount
	Trusted                             string
}

// NewMounts returns the mounts of the named instance.
func NewMounts(t *testing.T, pki *mysqltest.PKI, name string) *Mounts {
	t.Helper()
	m := &Mounts{Manager: NewMount(t), Server: NewMount(t), Replication: NewMount(t), Trust: NewMount(t), Trusted: filepath.Join(t.TempDir(), "trusted")}
	p := pki.Issue(t, name)
	m.Manager.Write(ManagerFiles(p, pki.CA))
	m.Server.Write(PairFiles(p))
	m.Replication.Write(PairFiles(pki.Issue(t, "cnmsql-replication")))
	return m
}
