// Package ask asks instance managers over their control API, from outside their Pods.
//
// What must stay true: only the named instance's own certificate is believed, and a report of another Pod or another
// Cluster is none. No connection is kept for later: one to a node that was lost would swallow the next question.
package ask

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"cnmsql.co/operator/instance/pki"
	"cnmsql.co/operator/instance/protocol"
)

// handshakeTimeout ends a connection that nobody waits for any more; a question ends with its context.
const handshakeTimeout = 5 * time.Second

// maxRest bounds what is read of an answer besides a report, in bytes.
const maxRest = 64 << 10

// Dialer opens a connection to an instance's control API.
type Dialer func(ctx context.Context, instance string) (net.Conn, error)

// Client asks the instances of one Cluster.
type Client struct{ http http.Client }

// NewClient makes a Client that proves itself by an identity.
func NewClient(identity pki.Identity, dial Dialer) (*Client, error) {
	config, err := identity.Client()
	if err != nil {
		return nil, fmt.Errorf("the client certificate: %w", err)
	}
	return &Client{http.Client{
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

// Do sends one request. An answer that is not a success is an error with what the instance says.
func (c *Client) Do(ctx context.Context, instance, method, path string, body []byte) (*http.Response, error) {
	// The host is what TLS verifies; where it is, the Dialer knows.
	request, err := http.NewRequestWithContext(ctx, method, "https://"+instance+path, bytes.NewReader(body))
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
	problem := protocol.Problem{}
	_ = json.NewDecoder(io.LimitReader(response.Body, maxRest)).Decode(&problem) // without one the status says enough
	return nil, &statusError{instance, response.Status, problem.Error}
}

// Report asks a Pod for a fresh report.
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

// Pod is an instance's, of one Cluster.
type Pod struct{ Instance, UID, ClusterUID string }

// Parse accepts a report of this very Pod.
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
