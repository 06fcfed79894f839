package store

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// stallTimeout is how long a request may go without sending or receiving a byte.
	stallTimeout = 45 * time.Second
	dialTimeout  = 10 * time.Second
	// The refusal of an upload above expectAbove can look like a broken connection. For expectFor after one, such uploads
	// wait for the server's consent, so that the retry reads the refusal. Otherwise they save that round trip.
	expectAbove = 256 << 10
	expectFor   = 5 * time.Minute
)

var errStalled = errors.New("the connection stalled")

// dial opens every connection of this package. Its tests replace it to stay on loopback.
var dial = (&net.Dialer{Timeout: dialTimeout}).DialContext

// transport sends the requests of one remote store.
type transport struct {
	// name is the store in error messages.
	name    string
	http    *http.Transport
	stall   time.Duration
	backoff []time.Duration
	// brokenAt is when a connection last failed; nil if none has.
	brokenAt atomic.Pointer[time.Time]
}

// newTransport uses HTTP/1.1, so that parallel uploads get a connection each. It follows no redirect.
func newTransport(name string, config *tls.Config) *transport {
	return &transport{
		name: name, stall: stallTimeout,
		backoff: []time.Duration{100 * time.Millisecond, 400 * time.Millisecond, 1600 * time.Millisecond},
		http: &http.Transport{
			MaxResponseHeaderBytes: 64 << 10,
			DialContext:            dial, TLSClientConfig: config, TLSHandshakeTimeout: dialTimeout,
			MaxIdleConnsPerHost: 16, IdleConnTimeout: 30 * time.Second, ExpectContinueTimeout: time.Second, DisableCompression: true,
		},
	}
}

// retry repeats an attempt while the store is unreachable.
func (t *transport) retry(ctx context.Context, attempt func() error) error {
	for i := 0; ; i++ {
		err := attempt()
		if i == len(t.backoff) || protocol.CauseOf(err) != protocol.CauseStoreUnreachable {
			return err
		}
		if !clock.Sleep(ctx, t.backoff[i]) {
			return errors.Join(err, ctx.Err())
		}
	}
}

// send makes one request, whose body is the pieces of data. It does not read them after it returns. The caller closes
// the response's body.
func (t *transport) send(req *http.Request, data ...[]byte) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	timer := time.AfterFunc(t.stall, func() { cancel(errStalled) })
	defer timer.Stop()
	req = req.WithContext(ctx)
	size := 0
	for _, piece := range data {
		size += len(piece)
	}
	if size > 0 {
		body := &upload{rest: slices.Clone(data), progress: func() { timer.Reset(t.stall) }}
		defer body.detach()
		req.Body, req.ContentLength = io.NopCloser(body), int64(size)
	}
	if at := t.brokenAt.Load(); size > expectAbove && at != nil && time.Since(*at) < expectFor {
		req.Header.Set("Expect", "100-continue")
	}
	resp, err := t.http.RoundTrip(req)
	if err == nil && size > expectAbove && resp.StatusCode >= http.StatusMultipleChoices {
		err = readRefusal(resp)
	}
	if err != nil {
		defer cancel(nil)
		t.brokenAt.Store(new(time.Now()))
		return nil, t.failure(ctx, err)
	}
	resp.Body = &download{
		body: resp.Body, timer: timer, stall: t.stall, cancel: cancel,
		failure: func(err error) error { return t.failure(ctx, err) },
	}
	return resp, nil
}

// readRefusal reads a response's body into memory. A server that refuses an upload may reset the connection meanwhile.
func readRefusal(resp *http.Response) error {
	text, err := io.ReadAll(io.LimitReader(resp.Body, 64<<10))
	_ = resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(text))
	return err
}

// failure classifies an error of the connection.
func (t *transport) failure(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); errors.Is(cause, errStalled) {
		return protocol.Failf(protocol.CauseStoreUnreachable, "%s did not respond for %s", t.name, t.stall)
	} else if cause != nil {
		return fmt.Errorf("waiting for %s: %w", t.name, ctx.Err())
	}
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return protocol.Failf(protocol.CauseStoreUntrusted, "the certificate of %s is not trusted: %s", t.name, certificateProblem(invalid.Err))
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return protocol.Failf(protocol.CauseStoreMisconfigured, "%s does not speak TLS; check the endpoint's scheme and port", t.name)
	}
	return protocol.Failf(protocol.CauseStoreUnreachable, "cannot reach %s: %s; check the endpoint and the network policies", t.name, networkProblem(err))
}

// networkProblem leaves out addresses and ports, which differ between attempts.
func networkProblem(err error) string {
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		return "cannot resolve " + dns.Name
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err.Error()
	}
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return "the connection was closed"
	}
	return err.Error()
}

// upload is a request body. net/http may still read one after the response, when the caller reuses the buffer.
type upload struct {
	mu       sync.Mutex
	rest     net.Buffers
	progress func()
}

func (u *upload) Read(p []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.rest) == 0 {
		return 0, io.EOF
	}
	u.progress()
	return u.rest.Read(p)
}

func (u *upload) detach() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.rest = nil
}

// download is a response body. Only time inside Read counts as a stall: the reader may be slow.
type download struct {
	body    io.ReadCloser
	timer   *time.Timer
	stall   time.Duration
	cancel  context.CancelCauseFunc
	failure func(error) error
}

func (d *download) Read(p []byte) (int, error) {
	d.timer.Reset(d.stall)
	n, err := d.body.Read(p)
	d.timer.Stop()
	if err != nil && !errors.Is(err, io.EOF) {
		err = d.failure(err)
	}
	return n, err
}

func (d *download) Close() error {
	defer d.cancel(nil)
	return d.body.Close()
}

// drain reads a short response to its end, so that the connection is reused.
func drain(resp *http.Response) {
	_, _ = io.CopyN(io.Discard, resp.Body, 64<<10)
	_ = resp.Body.Close()
}
