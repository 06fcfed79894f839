package archiver

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// callTimeout bounds a call to the manager, except for Fetch.
const callTimeout = 15 * time.Second

// Handler serves a Manager to a Client. Both ends are the same program, so the routes are no API.
func Handler(m Manager) http.Handler {
	mux := http.NewServeMux()
	for route, read := range map[string]func(context.Context) (View, error){"POST /view": m.View, "POST /confirm": m.Confirm} {
		mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
			if v, err := read(r.Context()); succeeded(w, err) {
				_ = json.NewEncoder(w).Encode(v) // The client notices an incomplete answer.
			}
		})
	}
	mux.HandleFunc("POST /report", func(w http.ResponseWriter, r *http.Request) {
		var a protocol.Archive
		if succeeded(w, json.NewDecoder(http.MaxBytesReader(w, r.Body, protocol.MaxReport)).Decode(&a)) {
			succeeded(w, m.Report(r.Context(), a))
		}
	})
	mux.HandleFunc("POST /fetch/{peer}", func(w http.ResponseWriter, r *http.Request) {
		var q protocol.BinlogRequest
		if !succeeded(w, json.NewDecoder(http.MaxBytesReader(w, r.Body, protocol.MaxReport)).Decode(&q)) {
			return
		}
		answer, err := m.Fetch(r.Context(), r.PathValue("peer"), q.GTIDs)
		if !succeeded(w, err) {
			return
		}
		defer func() { _ = answer.Close() }()
		// The client bounds the wait. It treats an answer that breaks off like one that lacks the rest.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Time{})
		_, _ = io.Copy(w, answer)
	})
	return mux
}

func succeeded(w http.ResponseWriter, err error) bool {
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
	return err == nil
}

// Client is the Manager behind a Unix socket.
type Client struct{ http http.Client }

// NewClient returns a Client. It does not connect yet.
func NewClient(socket string) *Client {
	return &Client{http.Client{Transport: &http.Transport{
		MaxResponseHeaderBytes: 64 << 10,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		},
		IdleConnTimeout: callTimeout,
	}}}
}

// View implements Manager.
func (c *Client) View(ctx context.Context) (v View, err error) {
	err = c.call(ctx, "/view", nil, &v)
	return v, err
}

// Confirm implements Manager.
func (c *Client) Confirm(ctx context.Context) (v View, err error) {
	err = c.call(ctx, "/confirm", nil, &v)
	return v, err
}

// Report implements Manager.
func (c *Client) Report(ctx context.Context, a protocol.Archive) error {
	return c.call(ctx, "/report", a, nil)
}

// Fetch implements Manager.
func (c *Client) Fetch(ctx context.Context, peer string, want gtid.Set) (io.ReadCloser, error) {
	return c.post(ctx, "/fetch/"+url.PathEscape(peer), protocol.BinlogRequest{GTIDs: want})
}

func (c *Client) call(ctx context.Context, route string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answer, err := c.post(ctx, route, in)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Close() }()
	text, err := io.ReadAll(answer)
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(text, out)
}

func (c *Client) post(ctx context.Context, route string, in any) (io.ReadCloser, error) {
	body, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://manager"+route, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, fmt.Errorf("calling the instance manager: %w", err)
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}
	defer func() { _ = response.Body.Close() }()
	reason, _ := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	return nil, fmt.Errorf("the instance manager reports: %s", bytes.TrimSpace(reason))
}
