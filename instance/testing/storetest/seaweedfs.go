package storetest

import (
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

// SeaweedFSVariable is the environment variable that names SeaweedFS's binary, as ".ci/tool weed" prints it.
const SeaweedFSVariable = "CNMSQL_SEAWEEDFS"

// SeaweedFS starts a second implementation of S3 on loopback, without telemetry. It checks signatures, and has TLS from a
// private CA. The caller creates the bucket. The conditions are those of FakeGCS.
func SeaweedFS(t testing.TB) protocol.Store {
	t.Helper()
	program, dir := emulator(t, SeaweedFSVariable, ".ci/tool weed"), t.TempDir()
	args := []string{
		program, "server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=64", "-volume.max=100", "-volume.minFreeSpace=1MiB", "-s3", "-s3.iam=false", "-s3.port.iceberg=0",
		"-filer.localSocket=" + filepath.Join(dir, "filer.sock"), "-s3.localSocket=" + filepath.Join(dir, "s3.sock"),
	}
	var addresses []string
	for _, flag := range []string{"s3.port", "s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc"} {
		address := freeAddress(t)
		for slices.Contains(addresses, address) {
			address = freeAddress(t)
		}
		_, port, _ := net.SplitHostPort(address)
		addresses, args = append(addresses, address), append(args, "-"+flag+"="+port)
		if service, ok := strings.CutSuffix(flag, ".port.grpc"); ok { // No flag moves these sockets.
			t.Cleanup(func() { _ = os.Remove("/tmp/seaweedfs-" + service + "-grpc-" + port + ".sock") })
		}
	}
	id := pkitest.New(t, "seaweedfs-ca").Issue(t, pkitest.Leaf{CommonName: "seaweedfs", IPs: []net.IP{net.IPv4(127, 0, 0, 1)}})
	c := protocol.Store{S3: &protocol.S3{
		Endpoint: "https://" + addresses[0], Bucket: "my.bucket", PathStyle: true, AccessKeyID: "test", SecretAccessKey: rand.Text(), CA: string(id.CA),
	}}
	// Without an identity, SeaweedFS accepts any request.
	identities := fmt.Appendf(nil, `{"identities": [{"name": "test", "actions": ["Admin"], "credentials": [{"accessKey": %q, "secretKey": %q}]}]}`,
		c.S3.AccessKeyID, c.S3.SecretAccessKey)
	for flag, content := range map[string][]byte{"s3.cert.file": id.Certificate, "s3.key.file": id.Key, "s3.config": identities} {
		check(t, os.WriteFile(filepath.Join(dir, flag), content, 0o600))
		args = append(args, "-"+flag+"="+filepath.Join(dir, flag))
	}
	start(t, args, []string{"HOME=" + dir, "TMPDIR=" + dir})
	await(t, c, protocol.CauseBucketNotFound)
	return c
}
