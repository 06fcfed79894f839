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
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/certs"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
)

// dialTimeout is the part of a round of questions in which a peer's address may be silent: a Pod that is there
// accepts a connection in milliseconds.
const dialTimeout = time.Second

// Asker asks other instances for their reports.
type Asker interface {
	// Ask asks all of them at once and returns who answered within a bounded time.
	Ask(ctx context.Context, instances []string) []protocol.Report
}

// Client asks over the control API with the instance's own certificate. There is one per process.
type Client struct {
	client  *http.Client
	address func(instance string) string
}

// New makes a Client; address is where an instance's control API is, as host:port.
func New(certificates *certs.Reloader, address func(instance string) string) *Client {
	dialer := &net.Dialer{Timeout: dialTimeout}
	transport := &http.Transport{
		DialTLSContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return certificates.Dial(ctx, dialer, network, address)
		},
		// Questions are rare. A kept connection to a Pod whose node was lost would swallow the one that matters.
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: 64 << 10,
	}
	return &Client{client: &http.Client{Transport: transport}, address: address}
}

// Ask implements Asker. An answer that is not of the instance that was asked does not count.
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
		return nil, fmt.Errorf("reading the answer of %s: %w", instance, err)
	}
	return report, nil
}

// Vouch implements Voters.
func (p *Client) Vouch(ctx context.Context, instance string, q protocol.VouchQuestion) (protocol.VouchAnswer, error) {
	var a protocol.VouchAnswer
	body, err := json.Marshal(q)
	if err != nil {
		return a, fmt.Errorf("asking %s to vouch: %w", instance, err)
	}
	answer, err := p.call(ctx, instance, http.MethodPost, protocol.PathVouch, body)
	if err != nil {
		return a, err
	}
	if err := json.Unmarshal(answer, &a); err != nil {
		return a, fmt.Errorf("reading the answer of %s: %w", instance, err)
	}
	if a.From != instance {
		return a, fmt.Errorf("asking %s to vouch: %q has answered", instance, a.From)
	}
	return a, nil
}

// Binlog requests transactions from an instance's binary logs. The caller closes the answer.
func (p *Client) Binlog(ctx context.Context, instance string, want gtid.Set) (io.ReadCloser, error) {
	body, err := json.Marshal(protocol.BinlogRequest{GTIDs: want})
	if err != nil {
		return nil, fmt.Errorf("requesting transactions from %s: %w", instance, err)
	}
	return p.open(ctx, instance, http.MethodPost, protocol.PathBinlog, body)
}

// call asks one instance and returns its answer.
func (p *Client) call(ctx context.Context, instance, method, path string, body []byte) ([]byte, error) {
	stream, err := p.open(ctx, instance, method, path, body)
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Close() }()
	answer, err := io.ReadAll(io.LimitReader(stream, protocol.MaxReport))
	if err != nil {
		return nil, fmt.Errorf("reading the answer of %s: %w", instance, err)
	}
	return answer, nil
}

// open sends a request and returns the body of a successful answer.
func (p *Client) open(ctx context.Context, instance, method, path string, body []byte) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, "https://"+p.address(instance)+path, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("asking %s: %w", instance, err)
	}
	response, err := p.client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("asking %s: %w", instance, err)
	}
	if response.StatusCode != http.StatusOK {
		_ = response.Body.Close()
		return nil, fmt.Errorf("asking %s: status %d", instance, response.StatusCode)
	}
	return response.Body, nil
}
