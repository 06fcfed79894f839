package storetest

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

// MinIOVariable is the environment variable that names the S3 server's binary, as e2e/s3/server.sh prints it.
const MinIOVariable = "CNMSQL_MINIO"

//nolint:forbidigo // test support, like mysqltest
func program(t testing.TB) string {
	t.Helper()
	binary := os.Getenv(MinIOVariable)
	switch {
	case binary != "":
	case os.Getenv(mysqltest.RootVariable) != "":
		t.Fatalf("the real-server tests need an S3 server: set %s=$(e2e/s3/server.sh)", MinIOVariable)
	default:
		t.Skipf("no real S3 server: %s is not set", MinIOVariable)
	}
	return binary
}

// IsMinIO reports whether the server is MinIO, and not versitygw, which replaces it on machines without micromamba.
func IsMinIO(t testing.TB) bool {
	t.Helper()
	return filepath.Base(program(t)) != "versitygw"
}

func command(t testing.TB, dir, address string, c *protocol.S3) (args, env []string) {
	t.Helper()
	data := filepath.Join(dir, "data")
	if IsMinIO(t) {
		return []string{program(t), "server", "--quiet", "--address", address, "--certs-dir", dir, data}, []string{
			"HOME=" + dir, "MINIO_ROOT_USER=" + c.AccessKeyID, "MINIO_ROOT_PASSWORD=" + c.SecretAccessKey,
			"MINIO_BROWSER=off", "MINIO_UPDATE=off", "MINIO_CI_CD=on",
		}
	}
	meta, versions := filepath.Join(dir, "meta"), filepath.Join(dir, "versions")
	check(t, errors.Join(os.Mkdir(meta, 0o700), os.Mkdir(versions, 0o700)))
	return []string{
		program(t), "--quiet", "--port", address, "--cert", filepath.Join(dir, "public.crt"), "--key", filepath.Join(dir, "private.key"),
		"posix", "--sidecar", meta, "--versioning-dir", versions, data,
	}, []string{"ROOT_ACCESS_KEY=" + c.AccessKeyID, "ROOT_SECRET_KEY=" + c.SecretAccessKey}
}

// MinIO starts a real server on loopback for this test, with TLS from a private CA, the empty bucket "my.bucket" and no
// region. Without MinIOVariable the test fails if it has a real mysqld, and is skipped otherwise. The server runs under
// mysqltest.Reaper, so the test process must not use os/exec.
func MinIO(t testing.TB) protocol.Store {
	t.Helper()
	program(t)
	dir, address := t.TempDir(), freeAddress(t)
	id := pkitest.New(t, "minio-ca").Issue(t, pkitest.Leaf{CommonName: "minio", IPs: []net.IP{net.IPv4(127, 0, 0, 1)}})
	c := protocol.Store{S3: &protocol.S3{
		Endpoint: "https://" + address, Bucket: "my.bucket", PathStyle: true, AccessKeyID: "test", SecretAccessKey: rand.Text(), CA: string(id.CA),
	}}
	check(t, os.MkdirAll(filepath.Join(dir, "data", c.S3.Bucket), 0o700))
	check(t, os.WriteFile(filepath.Join(dir, "public.crt"), id.Certificate, 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "private.key"), id.Key, 0o600))
	args, env := command(t, dir, address, c.S3)
	start(t, args, env)
	await(t, c, protocol.CauseObjectMissing)
	return c
}

// start runs a server until the end of the test.
func start(t testing.TB, args, env []string) {
	t.Helper()
	var mu sync.Mutex
	var output strings.Builder
	p, err := mysqltest.Reaper().Start(mysqld.Command{
		Args: args, Env: env,
		Output: func(line string) {
			mu.Lock()
			defer mu.Unlock()
			output.WriteString(line + "\n")
		},
	})
	check(t, err)
	t.Cleanup(func() {
		_ = p.Kill()
		_, _ = p.Wait(context.WithoutCancel(t.Context()))
		mu.Lock()
		defer mu.Unlock()
		if t.Failed() {
			t.Logf("the output of the store's server:\n%s", &output)
		}
	})
}

// await returns once reading an absent object fails with a cause.
func await(t testing.TB, c protocol.Store, want protocol.Cause) {
	t.Helper()
	s, err := store.Open(c)
	check(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for {
		_, err := s.Get(ctx, "absent", store.Range{})
		if protocol.CauseOf(err) == want {
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("the store's server did not start: %v", err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func freeAddress(t testing.TB) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()
	return l.Addr().String()
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
