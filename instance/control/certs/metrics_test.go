package certs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// serveTLS starts a server and returns its address.
func serveTLS(t *testing.T, config *tls.Config, required func() bool) string {
	t.Helper()
	socket, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	s := control.OptionalTLS{Required: required, Listener: control.Listener{
		TLS: config, Errors: log.New(io.Discard, "", 0), Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}),
	}}
	agenttest.Background(t, func(ctx context.Context) error { return s.Serve(ctx, socket) })
	return socket.Addr().String()
}

func presenting(t *testing.T, pairs ...mysqltest.Pair) *http.Client {
	t.Helper()
	config := &tls.Config{InsecureSkipVerify: true} // #nosec G402 -- a server of this test
	for _, p := range pairs {
		certificate, err := tls.LoadX509KeyPair(p.Cert, p.Key)
		NewWithT(t).Expect(err).NotTo(HaveOccurred())
		config.Certificates = append(config.Certificates, certificate)
	}
	return &http.Client{Transport: &http.Transport{TLSClientConfig: config}}
}

func served(t *testing.T, c *http.Client, url string) bool {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	response, err := c.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func TestMetricsCertificateWorksOnlyOnMetricsPort(t *testing.T) {
	g, pki := NewWithT(t), mysqltest.NewPKI(t)
	c := loaded(t, agenttest.NewMounts(t, pki, "c-1"))
	var required atomic.Bool
	metrics, control := serveTLS(t, c.MetricsTLS(), required.Load), "https://"+serveTLS(t, c.ServerTLS(), func() bool { return true })
	plain, scraper := presenting(t), presenting(t, pki.IssueFor(t, api.SubjectMetrics, MetricsUsage))
	operator := presenting(t, pki.Issue(t, api.SubjectControl))

	g.Expect(served(t, plain, "http://"+metrics)).To(BeTrue())
	required.Store(true)
	g.Expect(served(t, plain, "http://"+metrics)).To(BeFalse(), "on the connection from before")
	g.Expect(served(t, plain, "http://"+metrics)).To(BeFalse(), "on a new connection")
	g.Expect(served(t, scraper, "https://"+metrics)).To(BeTrue())
	for name, other := range map[string]*http.Client{
		"no certificate": plain, "the operator's": operator,
		"another CA":    presenting(t, mysqltest.NewPKI(t).IssueFor(t, api.SubjectMetrics, MetricsUsage)),
		"another usage": presenting(t, pki.IssueFor(t, api.SubjectMetrics, x509.ExtKeyUsageClientAuth)),
	} {
		g.Expect(served(t, other, "https://"+metrics)).To(BeFalse(), name)
	}
	g.Expect(served(t, operator, control)).To(BeTrue())
	g.Expect(served(t, scraper, control)).To(BeFalse())
}
