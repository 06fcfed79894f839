package main

import (
	"crypto/tls"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

func TestWithAClientCATheWebhooksAnswerOnlyItsClients(t *testing.T) {
	g, file := NewWithT(t), filepath.Join(t.TempDir(), "ca.crt")
	first, second := pkitest.New(t, "ca"), pkitest.New(t, "ca")
	issue := func(ca *pkitest.Authority) tls.Certificate {
		id := ca.Issue(t, pkitest.Leaf{CommonName: "leaf"})
		certificate, err := tls.X509KeyPair(id.Certificate, id.Key)
		g.Expect(err).NotTo(HaveOccurred())
		return certificate
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	g.Expect(err).NotTo(HaveOccurred())
	own := issue(first)
	options := webhook.Options{Host: "127.0.0.1", Port: free.Addr().(*net.TCPAddr).Port, TLSOpts: []func(*tls.Config){func(c *tls.Config) {
		c.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &own, nil }
	}}}
	g.Expect(newWebhookServer(options, file)).Error().To(MatchError(os.ErrNotExist))
	g.Expect(os.WriteFile(file, first.Key, 0o600)).To(Succeed())
	g.Expect(newWebhookServer(options, file)).Error().To(HaveOccurred(), "a file without a certificate")

	g.Expect(os.WriteFile(file, first.Certificate, 0o600)).To(Succeed())
	server, err := newWebhookServer(options, file)
	g.Expect(err).NotTo(HaveOccurred())
	server.Register("/hook", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	g.Expect(free.Close()).To(Succeed())
	done := make(chan error, 1)
	go func() { done <- server.Start(t.Context()) }()
	t.Cleanup(func() { g.Expect(<-done).To(Succeed()) })
	g.Eventually(func() error { return server.StartedChecker()(nil) }, "1m").Should(Succeed(), "the readiness check")

	call := func(certificates ...tls.Certificate) (int, error) {
		config := &tls.Config{InsecureSkipVerify: true, Certificates: certificates}
		c := http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}}
		response, err := c.Get("https://" + free.Addr().String() + "/hook")
		if err != nil {
			return 0, err
		}
		return response.StatusCode, response.Body.Close()
	}
	g.Expect(call()).To(Equal(http.StatusUnauthorized))
	g.Expect(call(issue(first))).To(Equal(http.StatusOK))
	g.Expect(call(issue(second))).Error().To(HaveOccurred())

	g.Expect(os.WriteFile(file, second.Certificate, 0o600)).To(Succeed())
	g.Expect(call(issue(second))).To(Equal(http.StatusOK))
	g.Expect(call(issue(first))).Error().To(HaveOccurred())
}
