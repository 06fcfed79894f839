package storetest

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/testing/tokentest"
)

// The environment variables that name the emulators, as e2e/cloud/emulator.sh prints them.
const (
	AzuriteVariable = "CNMSQL_AZURITE"
	FakeGCSVariable = "CNMSQL_FAKE_GCS_SERVER"
)

// emulator skips a test outside the extended tier.
//
//nolint:forbidigo // test support, like mysqltest
func emulator(t testing.TB, variable, installer string) string {
	t.Helper()
	mysqltest.Extended(t)
	path := os.Getenv(variable)
	switch {
	case path != "":
	case os.Getenv(mysqltest.RootVariable) != "":
		t.Fatalf("the extended tests need %s=$(%s)", variable, installer)
	default:
		t.Skipf("%s is not set", variable)
	}
	return path
}

// Serve runs a handler on loopback with TLS, and returns its URL and its CA.
func Serve(t testing.TB, handler http.Handler) (address, ca string) {
	t.Helper()
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	return server.URL, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
}

// FakeGCS starts fake-gcs-server with the empty bucket "my.bucket". It checks no credentials, so a tokentest.Service
// is in front of it. The conditions are those of MinIO, and the test belongs to the extended tier.
func FakeGCS(t testing.TB) protocol.Store {
	t.Helper()
	program, dir, address := emulator(t, FakeGCSVariable, "e2e/cloud/emulator.sh fake-gcs-server"), t.TempDir(), freeAddress(t)
	host, port, _ := net.SplitHostPort(address)
	check(t, os.Mkdir(filepath.Join(dir, "my.bucket"), 0o700))
	start(t, []string{program, "-scheme", "http", "-host", host, "-port", port, "-backend", "memory", "-data", dir, "-log-level", "error"}, []string{"HOME=" + dir})
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	check(t, err)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	endpoint, ca := Serve(t, &tokentest.Service{Google: &key.PublicKey, Store: proxy})
	c := protocol.Store{GCS: &protocol.GCS{Endpoint: endpoint, Bucket: "my.bucket", CA: ca, ServiceAccountKey: tokentest.KeyFile(key, endpoint)}}
	await(t, c, protocol.CauseObjectMissing)
	return c
}

// Azurite starts Azurite with TLS from a private CA and the empty container "backups". It accepts the returned key, SAS
// tokens that are signed with it, and tokens of a tokentest.Service. The conditions are those of FakeGCS.
func Azurite(t testing.TB) protocol.Store {
	t.Helper()
	script, dir, address := emulator(t, AzuriteVariable, "e2e/cloud/emulator.sh azurite"), t.TempDir(), freeAddress(t)
	node, err := exec.LookPath("node")
	check(t, err)
	host, port, _ := net.SplitHostPort(address)
	id := pkitest.New(t, "azurite-ca").Issue(t, pkitest.Leaf{CommonName: "azurite", IPs: []net.IP{net.IPv4(127, 0, 0, 1)}})
	certificate, key := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	check(t, os.WriteFile(certificate, id.Certificate, 0o600))
	check(t, os.WriteFile(key, id.Key, 0o600))
	c := &protocol.Azure{
		Endpoint: "https://" + address + "/account", Account: "account", Container: "backups", CA: string(id.CA),
		StorageKey: base64.StdEncoding.EncodeToString([]byte(rand.Text())),
	}
	start(t, []string{
		node, script, "--disableTelemetry", "--silent", "--skipApiVersionCheck", "--oauth", "basic",
		"--blobHost", host, "--blobPort", port, "--cert", certificate, "--key", key, "--location", dir,
	}, []string{"HOME=" + dir, "AZURITE_ACCOUNTS=" + c.Account + ":" + c.StorageKey})
	createContainer(t, c)
	return protocol.Store{Azure: c}
}

// createContainer retries until Azurite has started.
func createContainer(t testing.TB, c *protocol.Azure) {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(c.CA))
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, c.Endpoint+"/"+c.Container+"?restype=container", nil)
	check(t, err)
	req.Header.Set("Authorization", "Bearer "+tokentest.JWT("https://storage.azure.com"))
	for {
		resp, err := transport.RoundTrip(req)
		if err == nil {
			if _ = resp.Body.Close(); resp.StatusCode != http.StatusCreated {
				t.Fatalf("creating the container: %s", resp.Status)
			}
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("Azurite did not start: %v", err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}
