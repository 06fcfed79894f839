// Package ask is the client of the instance managers' control API, for use outside their Pods.
//
// It trusts only the named instance's own certificate, and rejects a report from another Pod or Cluster. It reuses no
// connection, because one to a lost node would make the next request hang.
package ask

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

// handshakeTimeout closes a connection whose request was abandoned. The request itself ends with its context.
const handshakeTimeout = 5 * time.Second

// maxRest limits how many bytes are read of a response other than a report.
const maxRest = 64 << 10

// Dialer opens a connection to an instance's control API.
type Dialer func(ctx context.Context, instance string) (net.Conn, error)

// Client queries the instances of one Cluster.
type Client struct {
	tls  *tls.Config
	dial Dialer
	http http.Client
}

// NewClient returns a Client that authenticates with an identity.
func NewClient(identity pki.Identity, dial Dialer) (*Client, error) {
	config, err := identity.Client()
	if err != nil {
		return nil, fmt.Errorf("the client certificate: %w", err)
	}
	return &Client{config, dial, http.Client{
		Transport: &http.Transport{
			TLSClientConfig: config,
			DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
				instance, _, err := net.SplitHostPort(address)
				if err != nil {
					return nil, fmt.Errorf("address %s: %w", address, err)
				}
				return dial(ctx, instance)
			},
			TLSHandshakeTimeout: handshakeTimeout, DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxRest,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// Do sends one request. It returns an error response as an error with the instance's message.
func (c *Client) Do(ctx context.Context, instance, method, path string, body []byte) (*http.Response, error) {
	return c.Stream(ctx, instance, method, path, bytes.NewReader(body))
}

// Stream is Do for a body that is read while it is sent.
func (c *Client) Stream(ctx context.Context, instance, method, path string, body io.Reader) (*http.Response, error) {
	// TLS verifies the host name. The Dialer resolves it.
	request, err := http.NewRequestWithContext(ctx, method, "https://"+instance+path, body)
	if err != nil {
		return nil, fmt.Errorf("querying %s: %w", instance, err)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, fmt.Errorf("querying %s: %w", instance, err)
	}
	if response.StatusCode == http.StatusOK {
		return response, nil
	}
	defer func() { _ = response.Body.Close() }()
	return nil, errorOf(instance, response)
}

// errorOf reads an error response.
func errorOf(instance string, response *http.Response) error {
	problem := protocol.Problem{}
	_ = json.NewDecoder(io.LimitReader(response.Body, maxRest)).Decode(&problem) // without a body the status is enough
	return &statusError{instance, response.Status, problem.Error, response.StatusCode}
}

// Report requests a fresh report from a Pod.
func (c *Client) Report(ctx context.Context, pod Pod) (*protocol.Report, error) {
	response, err := c.Do(ctx, pod.Instance, http.MethodGet, protocol.PathStatus, nil)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, protocol.MaxReport))
	if err != nil {
		return nil, fmt.Errorf("reading the report of %s: %w", pod.Instance, err)
	}
	return pod.Parse(body)
}

// Pod identifies an instance's Pod and its Cluster.
type Pod struct{ Instance, UID, ClusterUID string }

// Parse parses a report, and rejects it unless it is from this Pod.
func (p Pod) Parse(raw []byte) (*protocol.Report, error) {
	r, err := protocol.ParseReport(raw)
	if err != nil {
		return nil, fmt.Errorf("%w from %s: %w", errBadReport, p.Instance, err)
	}
	if (Pod{r.Instance, r.PodUID, r.ClusterUID}) != p {
		return nil, fmt.Errorf("%w: expected the current Pod of %s, got instance %s, Pod %s, Cluster %s", errBadReport, p.Instance, r.Instance, r.PodUID, r.ClusterUID)
	}
	return r, nil
}
