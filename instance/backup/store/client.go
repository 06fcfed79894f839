package store

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"net"
	"net/http"
	"net/url"
	"strconv"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

// client is a directory behind Serve.
type client struct {
	*transport
	address string
}

func newClient(c protocol.StoreServer) (*client, error) {
	if _, _, err := net.SplitHostPort(c.Address); err != nil {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "the volume store's address %q is not host:port", c.Address)
	}
	config, err := pki.Identity{CA: []byte(c.CA), Certificate: []byte(c.Certificate), Key: []byte(c.Key)}.Client()
	if err != nil {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "the volume store's client certificate: %v", err)
	}
	return &client{transport: newTransport("the volume store at "+c.Address, config), address: c.Address}, nil
}

func (c *client) Put(ctx context.Context, key string, data []byte, o PutOptions) error {
	resp, err := c.do(ctx, http.MethodPut, pathObject, url.Values{"key": {key}, "immutable": {strconv.FormatBool(o.Immutable)}}, data)
	if err == nil {
		drain(resp)
	}
	return err
}

func (c *client) Get(ctx context.Context, key string, r Range) (io.ReadCloser, error) {
	query := url.Values{"key": {key}, "offset": {strconv.FormatInt(r.Offset, 10)}, "length": {strconv.FormatInt(r.Length, 10)}}
	resp, err := c.do(ctx, http.MethodGet, pathObject, query, nil)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

func (c *client) Delete(ctx context.Context, key string) error {
	resp, err := c.do(ctx, http.MethodDelete, pathObject, url.Values{"key": {key}}, nil)
	if err == nil {
		drain(resp)
	}
	return err
}

func (c *client) List(ctx context.Context, prefix string, depth Depth) iter.Seq2[Object, error] {
	return listing(prefix, func(emit func(Object) bool) error {
		resp, err := c.do(ctx, http.MethodGet, pathList, url.Values{"prefix": {prefix}, "recursive": {strconv.FormatBool(bool(depth))}}, nil)
		if err != nil {
			return err
		}
		defer func() { _ = resp.Body.Close() }()
		for lines := protocol.NewStreamDecoder(resp.Body, maxPage); ; {
			var line listLine
			switch err := lines.Decode(&line); {
			case errors.Is(err, io.EOF): // the end of the chunked encoding; a broken connection is another error
				return nil
			case err != nil:
				return err
			case line.Failure != nil:
				return line.Failure
			case !emit(Object{Key: line.Key, Size: line.Size, Modified: line.Modified}):
				return nil
			}
		}
	})
}

func (c *client) do(ctx context.Context, method, path string, query url.Values, data []byte) (resp *http.Response, err error) {
	target := url.URL{Scheme: "https", Host: c.address, Path: path, RawQuery: query.Encode()}
	err = c.retry(ctx, func() error {
		req, err := http.NewRequestWithContext(ctx, method, target.String(), nil)
		if err != nil {
			return protocol.Failf(protocol.CauseStoreMisconfigured, "addressing %s: %v", c.name, err)
		}
		if resp, err = c.send(req, data); err != nil || resp.StatusCode == http.StatusOK {
			return err
		}
		defer drain(resp)
		var failure protocol.Failure
		if json.NewDecoder(io.LimitReader(resp.Body, 64<<10)).Decode(&failure) != nil || failure.Cause == "" {
			return protocol.Failf(protocol.CauseStoreUnreachable, "%s returned %s", c.name, resp.Status)
		}
		return &failure
	})
	return resp, err
}
