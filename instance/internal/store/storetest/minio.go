package storetest

import (
	"context"
	"crypto/rand"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"cnmsql.co/operator/instance/internal/mysqltest"
	"cnmsql.co/operator/instance/internal/store"
	"cnmsql.co/operator/instance/mysqld"
	"cnmsql.co/operator/instance/pki/pkitest"
	"cnmsql.co/operator/instance/protocol"
)

// MinIOVariable is the environment variable that names the minio binary.
const MinIOVariable = "CNMSQL_MINIO"

// MinIO starts a real server on loopback for this test, with TLS from a private CA, the empty bucket "my.bucket" and no
// region. The test is skipped without MinIOVariable. The server runs under mysqltest.Reaper, so the test process must
// not use os/exec.
func MinIO(t testing.TB) protocol.Store {
	t.Helper()
	binary := os.Getenv(MinIOVariable) //nolint:forbidigo // test support, like mysqltest
	if binary == "" {
		t.Skipf("no real S3 server: %s does not name a minio binary", MinIOVariable)
	}
	dir, address := t.TempDir(), freeAddress(t)
	id := pkitest.New(t, "minio-ca").Issue(t, pkitest.Leaf{CommonName: "minio", IPs: []net.IP{net.IPv4(127, 0, 0, 1)}})
	c := protocol.Store{S3: &protocol.S3{
		Endpoint: "https://" + address, Bucket: "my.bucket", PathStyle: true, AccessKeyID: "test", SecretAccessKey: rand.Text(), CA: string(id.CA),
	}}
	check(t, os.MkdirAll(filepath.Join(dir, "data", c.S3.Bucket), 0o700))
	check(t, os.WriteFile(filepath.Join(dir, "public.crt"), id.Certificate, 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "private.key"), id.Key, 0o600))
	var mu sync.Mutex
	var output strings.Builder
	p, err := mysqltest.Reaper().Start(mysqld.Command{
		Args: []string{binary, "server", "--quiet", "--address", address, "--certs-dir", dir, filepath.Join(dir, "data")},
		Env: []string{
			"HOME=" + dir, "MINIO_ROOT_USER=" + c.S3.AccessKeyID, "MINIO_ROOT_PASSWORD=" + c.S3.SecretAccessKey,
			"MINIO_BROWSER=off", "MINIO_UPDATE=off", "MINIO_CI_CD=on",
		},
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
			t.Logf("the output of minio:\n%s", &output)
		}
	})
	awaitBucket(t, c)
	return c
}

func awaitBucket(t testing.TB, c protocol.Store) {
	t.Helper()
	s, err := store.Open(c)
	check(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for {
		_, err := s.Get(ctx, "absent", store.Range{})
		if protocol.CauseOf(err) == protocol.CauseObjectMissing {
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("minio did not start: %v", err)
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
