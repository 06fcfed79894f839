package store

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

// service is the API of Google Cloud Storage or Azure Blob Storage. Each method makes one attempt, and returns an error
// response as a *refusal.
type service interface {
	upload(ctx context.Context, key string, data []byte, digest [md5.Size]byte, o PutOptions) error
	// download returns the body, and whether the server has applied the range.
	download(ctx context.Context, key string, r Range) (body io.ReadCloser, ranged bool, err error)
	remove(ctx context.Context, key string) error
	// page returns a part of a listing in any order, and the token of the next part if there is one.
	page(ctx context.Context, prefix string, depth Depth, token string) (objects []Object, next string, err error)
}

// cloud is a Store on a service. It has what both providers share: retries, immutable objects, ranges and paging.
type cloud struct {
	*connection
	service service
}

// connection sends the requests of a service.
type connection struct {
	*transport
	// url is the endpoint, without a slash at the end.
	url string
	// tokens is nil unless requests need a bearer token.
	tokens *tokens
}

// connect requires https if a request carries a token that anyone who reads it could use.
func connect(kind, endpoint, ca string, skipVerify, sendsToken bool) (*connection, error) {
	u, err := parseEndpoint(endpoint)
	if err != nil {
		return nil, misconfigured("%v", err)
	}
	if sendsToken && u.Scheme != "https" {
		return nil, misconfigured("endpoint: use https, because each request carries an access token")
	}
	config, err := serverTLS(ca, skipVerify)
	if err != nil {
		return nil, err
	}
	c := &connection{transport: newTransport(fmt.Sprintf("%s at %s", kind, u), config), url: u.String()}
	c.http.Proxy = http.ProxyFromEnvironment
	return c, nil
}

// exchange sends a request once, with its token. refuse translates a response that is not a success.
func (c *connection) exchange(req *http.Request, refuse func(*http.Response) *refusal, data ...[]byte) (*http.Response, error) {
	var token string
	if c.tokens != nil {
		var err error
		if token, err = c.tokens.get(req.Context()); err != nil {
			return nil, err
		}
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := c.send(req, data...)
	if err != nil || resp.StatusCode/100 == 2 {
		return resp, err
	}
	defer drain(resp)
	if c.tokens != nil && resp.StatusCode == http.StatusUnauthorized {
		c.tokens.reject(token)
	}
	return nil, refuse(resp)
}

// refused completes a refusal that has its status and code.
func (c *connection) refused(r *refusal, action string, cause protocol.Cause, remedy string) *refusal {
	code := r.code
	if !codePattern.MatchString(code) {
		code = http.StatusText(r.status)
	}
	r.Failure = protocol.Failure{Cause: cause, Message: fmt.Sprintf("%s: %s returned %d %s; %s", action, c.name, r.status, code, remedy)}
	return r
}

// do makes attempts while the store is unreachable, and one more with a new token if the server rejects the present one.
func (c *cloud) do(ctx context.Context, attempt func() error) error {
	return c.retry(ctx, func() error {
		err := attempt()
		if c.tokens != nil && refusalOf(err).status == http.StatusUnauthorized {
			return attempt()
		}
		return err
	})
}

func (c *cloud) Put(ctx context.Context, key string, data []byte, o PutOptions) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	digest := md5.Sum(data)
	err := c.do(ctx, func() error { return c.service.upload(ctx, key, data, digest, o) })
	switch protocol.CauseOf(err) {
	case protocol.CauseObjectExists:
		return compare(ctx, c, c.name, key, data)
	case protocol.CauseStoreLocked: // The content may be ours, from an attempt whose response was lost.
		if same := compare(ctx, c, c.name, key, data); same == nil || o.Immutable && protocol.CauseOf(same) == protocol.CauseObjectExists {
			return same
		}
		return err
	default:
		return err
	}
}

func (c *cloud) Get(ctx context.Context, key string, r Range) (io.ReadCloser, error) {
	if err := CheckRead(key, r); err != nil {
		return nil, err
	}
	if r.Length > math.MaxInt64-r.Offset {
		r.Length = 0
	}
	var body io.ReadCloser
	var ranged bool
	err := c.do(ctx, func() (err error) {
		body, ranged, err = c.service.download(ctx, key, r)
		return err
	})
	if refusalOf(err).status == http.StatusRequestedRangeNotSatisfiable {
		return http.NoBody, nil
	}
	if err != nil {
		return nil, err
	}
	if !ranged {
		if _, err := io.CopyN(io.Discard, body, r.Offset); err != nil && !errors.Is(err, io.EOF) {
			_ = body.Close()
			return nil, err
		}
	}
	return limited(body, r.Length), nil
}

func (c *cloud) Delete(ctx context.Context, key string) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	err := c.do(ctx, func() error { return c.service.remove(ctx, key) })
	if protocol.CauseOf(err) == protocol.CauseObjectMissing {
		return nil
	}
	return err
}

func (c *cloud) List(ctx context.Context, prefix string, depth Depth) iter.Seq2[Object, error] {
	return listing(prefix, func(emit func(Object) bool) error {
		var token, next, previous string
		for {
			var objects []Object
			err := c.do(ctx, func() (err error) {
				objects, next, err = c.service.page(ctx, prefix, depth, token)
				return err
			})
			if err != nil {
				return err
			}
			slices.SortFunc(objects, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })
			for _, o := range objects {
				if o.Key < previous || !strings.HasPrefix(o.Key, prefix) {
					return misconfigured("listing /%s: %s returns keys out of order or without the prefix; check endpoint", prefix, c.name)
				}
				if o.Key != previous && !emit(o) { // A directory can be on two pages.
					return nil
				}
				previous = o.Key
			}
			switch next {
			case "":
				return nil
			case token:
				return misconfigured("listing /%s: %s returns the same page again", prefix, c.name)
			}
			token = next
		}
	})
}

// checkWrite sends an object with a wrong digest, like s3.checkWrite.
func (c *cloud) checkWrite(ctx context.Context, key string) error {
	stored := false
	err := c.do(ctx, func() error {
		err := c.service.upload(ctx, key, []byte("sent"), md5.Sum([]byte("expected")), PutOptions{})
		stored = err == nil
		if refusalOf(err).wrongDigest() {
			return nil
		}
		return err
	})
	if refusalOf(err).status == http.StatusBadRequest {
		err = checkRealWrite(ctx, c, key)
	}
	// GCS needs the permission to delete in order to overwrite, as the archiver does with its index.
	if _, gcs := c.service.(*gcs); gcs && err == nil {
		return c.Delete(ctx, key)
	}
	if stored {
		_ = c.Delete(ctx, key) // This server ignores the digest. Writes work, whether or not the object stays.
	}
	return err
}

// cloudOf returns the cloud behind a store and the path of its keys; nil for another kind of store.
func cloudOf(s Store) (*cloud, string) {
	p, ok := s.(prefixed)
	if !ok {
		p = prefixed{store: s}
	}
	c, _ := p.store.(*cloud)
	return c, p.prefix
}

// parseEndpoint does not quote a bad endpoint, which may hold a password.
func parseEndpoint(text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return nil, errors.New("endpoint: use an http or https URL without credentials or a query, such as https://minio.example.com:9000")
	}
	// Proxies drop a default port from the Host header, which S3 signs.
	host := strings.TrimSuffix(u.Host, map[string]string{"http": ":80", "https": ":443"}[u.Scheme])
	return &url.URL{Scheme: u.Scheme, Host: host, Path: strings.TrimRight(u.Path, "/")}, nil
}

func misconfigured(format string, args ...any) error {
	return protocol.Failf(protocol.CauseStoreMisconfigured, format, args...)
}
