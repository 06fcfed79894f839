package ask

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"

	"cnmsql.co/operator/internal/protocol"
)

// watchBuffer is small because TLS already buffers a whole record.
const watchBuffer = 256

// Watch opens an instance's stream of reports, which are JSON lines. The connection is closed when ctx ends, also after
// an error.
//
// The operator keeps thousands of streams open. An http.Transport would hold two goroutines and two buffers for each.
func (c *Client) Watch(ctx context.Context, instance string) (io.Reader, error) {
	conn, err := c.dial(ctx, instance)
	if err != nil {
		return nil, fmt.Errorf("querying %s: %w", instance, err)
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	response, err := c.requestWatch(ctx, conn, instance)
	switch {
	case err != nil:
		return nil, fmt.Errorf("querying %s: %w", instance, err)
	case response.StatusCode != http.StatusOK:
		return nil, errorOf(instance, response)
	}
	return response.Body, nil
}

func (c *Client) requestWatch(ctx context.Context, conn net.Conn, instance string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+instance+protocol.PathStatus+"?watch=true", nil)
	if err != nil {
		return nil, err
	}
	config := c.tls.Clone()
	config.ServerName, request.Close = instance, true
	secured := tls.Client(conn, config)
	if err := request.Write(secured); err != nil {
		return nil, err
	}
	limited := &io.LimitedReader{R: secured, N: maxRest}
	response, err := http.ReadResponse(bufio.NewReaderSize(limited, watchBuffer), nil)
	limited.N = math.MaxInt64 // the limit is for the header
	return response, err
}
