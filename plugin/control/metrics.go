package control

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

const scrapeTimeout = 30 * time.Second

// Metrics copies an instance's metrics to out. certificate is the Secret with the client certificate for metrics, or
// nil if they are served without TLS.
func Metrics(ctx context.Context, dial Dialer, certificate *corev1.Secret, pod *corev1.Pod, out io.Writer) error {
	transport := &http.Transport{DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return dial(ctx, pod.Namespace, pod.Name, api.PortMetrics)
	}}
	client := &http.Client{Transport: transport, Timeout: scrapeTimeout}
	if certificate != nil {
		var err error
		if transport.TLSClientConfig, err = metricsTLS(certificate); err != nil {
			return fmt.Errorf("reading the Secret %s: %w", certificate.Name, err)
		}
		return scrape(ctx, client, "https://"+pod.Name, out)
	}
	return scrape(ctx, client, "http://"+pod.Name, out)
}

func metricsTLS(secret *corev1.Secret) (*tls.Config, error) {
	pair, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(secret.Data[api.SecretKeyCA]) {
		return nil, errors.New(api.SecretKeyCA + " has no certificate")
	}
	return &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots, MinVersion: tls.VersionTLS12}, nil
}

func scrape(ctx context.Context, client *http.Client, server string, out io.Writer) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, server+"/metrics", http.NoBody)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s/metrics answered %s", server, response.Status)
	}
	_, err = io.Copy(out, response.Body)
	return err
}
