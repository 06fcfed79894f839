// Package peers is the client for the control API of the other instances. The operator and the plugin use package ask.
// It remembers their addresses, so that a failover does not wait for DNS.
package peers

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Asker requests the reports of other instances.
type Asker interface {
	// Ask queries the instances in parallel and returns the reports that arrive within a bounded time.
	Ask(ctx context.Context, instances []string) []protocol.Report
}

// Client calls the control API of other instances with this instance's certificate.
type Client struct {
	client  *http.Client
	address func(instance string) string
}

// New returns a Client. dialTLS opens the connections and verifies the peer. address returns the host:port of an
// instance's control API.
func New(dialTLS func(ctx context.Context, network, address string) (net.Conn, error), address func(instance string) string) *Client {
	transport := &http.Transport{
		DialTLSContext: dialTLS,
		// Requests are rare, and an idle connection to a failed node would lose the one that matters.
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: 64 << 10,
	}
	return &Client{client: &http.Client{Transport: transport}, address: address}
}

// HTTP returns the client for requests that another package builds.
func (p *Client) HTTP() *http.Client { return p.client }

// Ask implements Asker. It ignores a report from any other instance than the one queried.
func (p *Client) Ask(ctx context.Context, instances []string) []protocol.Report {
	ctx, cancel := context.WithTimeout(ctx, pace.AskTimeout)
	defer cancel()
	answers := make([]*protocol.Report, len(instances))
	var group sync.WaitGroup
	for i, instance := range instances {
		group.Go(func() {
			if r, err := p.ask(ctx, instance); err == nil && r.Instance == instance {
				answers[i] = r
			}
		})
	}
	group.Wait()
	out := make([]protocol.Report, 0, len(answers))
	for _, a := range answers {
		if a != nil {
			out = append(out, *a)
		}
	}
	return out
}

func (p *Client) ask(ctx context.Context, instance string) (*protocol.Report, error) {
	answer, err := p.call(ctx, instance, http.MethodGet, protocol.PathStatus, nil)
	if err != nil {
		return nil, err
	}
	report, err := protocol.ParseReport(answer)
	if err != nil {
		return nil, fmt.Errorf("reading the response from %s: %w", instance, err)
	}
	return report, nil
}

// Vouch requests a peer lease confirmation; see leaseholder.Voters.
func (p *Client) Vouch(ctx context.Context, instance string, q protocol.VouchQuestion) (protocol.VouchAnswer, error) {
	var a protocol.VouchAnswer
	body, err := json.Marshal(q)
	if err != nil {
		return a, fmt.Errorf("requesting a lease confirmation from %s: %w", instance, err)
	}
	answer, err := p.call(ctx, instance, http.MethodPost, protocol.PathVouch, body)
	if err != nil {
		return a, err
	}
	if err := json.Unmarshal(answer, &a); err != nil {
		return a, fmt.Errorf("reading the response from %s: %w", instance, err)
	}
	if a.From != instance {
		return a, fmt.Errorf("requesting a lease confirmation from %s: the response came from %q", instance, a.From)
	}
	return a, nil
}

// Binlog requests transactions from an instance's binary logs. The caller closes the result.
func (p *Client) Binlog(ctx context.Context, instance string, want gtid.Set) (io.ReadCloser, error) {
	return p.transactions(ctx, instance, protocol.PathBinlog, want)
}

// Errant requests an instance's errant transactions as a binary log file. The caller closes the result.
func (p *Client) Errant(ctx context.Context, instance string, want gtid.Set) (io.ReadCloser, error) {
	return p.transactions(ctx, instance, protocol.PathErrant, want)
}

// Fingerprints requests protocol.PathFingerprints. The caller closes the response.
func (p *Client) Fingerprints(ctx context.Context, instance string, want gtid.Set) (io.ReadCloser, error) {
	return p.transactions(ctx, instance, protocol.PathFingerprints, want)
}

func (p *Client) transactions(ctx context.Context, instance, path string, want gtid.Set) (io.ReadCloser, error) {
	body, err := json.Marshal(protocol.BinlogRequest{GTIDs: want})
	if err != nil {
		return nil, fmt.Errorf("requesting transactions from %s: %w", instance, err)
	}
	return p.open(ctx, instance, http.MethodPost, path, body)
}

// call sends a request and returns the response body.
func (p *Client) call(ctx context.Context, instance, method, path string, body []byte) ([]byte, error) {
	stream, err := p.open(ctx, instance, method, path, body)
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Close() }()
	answer, err := io.ReadAll(io.LimitReader(stream, protocol.MaxReport))
	if err != nil {
		return nil, fmt.Errorf("reading the response from %s: %w", instance, err)
	}
	return answer, nil
}

// open sends a request and returns the open body of a successful response.
func (p *Client) open(ctx context.Context, instance, method, path string, body []byte) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, "https://"+p.address(instance)+path, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("querying %s: %w", instance, err)
	}
	response, err := p.client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("querying %s: %w", instance, err)
	}
	if response.StatusCode != http.StatusOK {
		_ = response.Body.Close()
		return nil, fmt.Errorf("querying %s: status %d", instance, response.StatusCode)
	}
	return response.Body, nil
}
