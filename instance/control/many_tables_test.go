package control

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/unlogged"
	"cnmsql.co/operator/internal/rehearsal"
	"cnmsql.co/operator/internal/rehearsal/launch"
)

// pipes is a listener and its client in memory, so that their deadlines follow a fake clock.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return &net.UnixAddr{} }

func (p pipes) Close() error {
	close(p)
	return nil
}

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Do(ctx context.Context, instance, method, path string, body []byte) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+instance+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return (&http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		p <- far
		return near, nil
	}}).RoundTrip(request)
}

func serveOnPipes(t *testing.T, h http.HandlerFunc) pipes {
	p := make(pipes)
	go (&Listener{Handler: h}).Serve(t.Context(), p)
	return p
}

// slowTables takes pause for each of its tables, and then returns err.
type slowTables struct {
	count int
	pause time.Duration
	err   error
}

func (s slowTables) ReadDefinitions(ctx context.Context, report func(rehearsal.Progress)) (rehearsal.Definitions, error) {
	for n := range s.count {
		report(rehearsal.Progress{Done: n, Total: s.count})
		select {
		case <-time.After(s.pause):
		case <-ctx.Done():
			return rehearsal.Definitions{}, ctx.Err()
		}
	}
	return rehearsal.Definitions{Data: []byte("all")}, s.err
}

func (s slowTables) Catalog(ctx context.Context, _ unlogged.Request) (unlogged.Catalog, error) {
	_, err := s.ReadDefinitions(ctx, func(rehearsal.Progress) {})
	return unlogged.Catalog{"table": 1}, err
}

func TestAStallEndsAReadingOfDefinitionsAndItsLengthDoesNot(t *testing.T) {
	for name, tc := range map[string]struct {
		source  Definitions
		reports int
		want    error
	}{
		"three hours":  {slowTables{count: 180, pause: time.Minute}, 180, nil},
		"a stall":      {slowTables{count: 2, pause: time.Hour}, 1, rehearsal.ErrStalled},
		"a late error": {slowTables{count: 2, pause: time.Minute, err: io.EOF}, 2, launch.ErrReading},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, reports := NewWithT(t), 0
			d, err := launch.Fetch(t.Context(), serveOnPipes(t, (&Control{Definitions: tc.source}).definitions), "c-1", func(rehearsal.Progress) { reports++ })
			g.Expect(reports).To(Equal(tc.reports), name)
			if tc.want != nil {
				g.Expect(err).To(MatchError(tc.want), name)
			} else {
				g.Expect(string(d.Data), err).To(Equal("all"), name)
			}
		})
	}
}

func TestACatalogThatTakesAMinuteToListArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, c := NewWithT(t), &Control{Catalogs: slowTables{count: 1, pause: time.Minute}}
		response, err := serveOnPipes(t, c.catalog).Do(t.Context(), "c-1", http.MethodPost, unlogged.Path, []byte("{}"))
		g.Expect(err).NotTo(HaveOccurred())
		defer response.Body.Close()
		g.Expect(io.ReadAll(response.Body)).To(MatchJSON(`{"table": 1}`))
	})
}
