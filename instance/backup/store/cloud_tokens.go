package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

var (
	// codePattern is what an error message may repeat of a response.
	codePattern  = regexp.MustCompile(`^[A-Za-z0-9_]{1,64}$`)
	tokenPattern = regexp.MustCompile(`^[!-~]+$`)
)

// tokenSource is one way to get an access token. There are no credential chains: only the configured one is tried.
type tokenSource struct {
	// field is the credential in the spec. denied and unreachable are the remedies for those failures.
	field, denied, unreachable string
	// fetch must send all of its requests with client.
	fetch func(ctx context.Context, client *http.Client) (value string, expires time.Time, err error)
}

// tokens caches the token of a source.
type tokens struct {
	tokenSource
	*transport
	*credentialCache[string]
}

// newTokens trusts the store's CA too, for a proxy that inspects TLS. insecureSkipVerify never applies.
func newTokens(source tokenSource, ca string) (*tokens, error) {
	config, err := serverTLS(ca, false)
	if err != nil {
		return nil, err
	}
	t := &tokens{tokenSource: source, transport: newTransport("the token service", config)}
	t.credentialCache = newCredentialCache(t.request)
	t.http.DisableKeepAlives = true
	t.http.Proxy = func(r *http.Request) (*url.URL, error) {
		if r.URL.Scheme == "http" { // a link-local metadata service
			return nil, nil
		}
		return http.ProxyFromEnvironment(r)
	}
	return t, nil
}

func (t *tokens) request(ctx context.Context) (string, time.Time, error) {
	// The libraries drop the context, or flatten errors to text with request IDs. So the client supplies the one and
	// records the other.
	var failure error
	value, expires, err := t.fetch(ctx, &http.Client{Transport: roundTripper(func(req *http.Request) (resp *http.Response, _ error) {
		resp, failure = t.roundTrip(req.WithContext(ctx))
		return resp, failure
	})})
	switch own, _ := errors.AsType[*protocol.Failure](err); {
	case ctx.Err() != nil:
		return "", time.Time{}, ctx.Err()
	case err == nil && tokenPattern.MatchString(value):
		return value, expires, nil
	case failure != nil:
		return "", time.Time{}, t.explain(failure)
	case own != nil:
		return "", time.Time{}, own
	}
	return "", time.Time{}, t.explain(protocol.Failf(protocol.CauseStoreUnreachable, "%s returned no access token", t.name))
}

func (t *tokens) explain(err error) error {
	cause, remedy := protocol.CauseOf(err), t.unreachable
	if cause == protocol.CauseStoreAccessDenied {
		remedy = t.denied
	}
	return protocol.Failf(cause, "credentials.%s: cannot get an access token: %v; %s", t.field, err, remedy)
}

// roundTrip returns a successful response whose body is in memory, or a protocol.Failure.
func (t *tokens) roundTrip(req *http.Request) (*http.Response, error) {
	var form []byte
	if req.Body != nil {
		form, _ = io.ReadAll(req.Body) // It is in memory.
		req.Body, req.GetBody = nil, nil
	}
	resp, err := t.send(req, form)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	_ = resp.Body.Close()
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		cause := protocol.CauseStoreAccessDenied
		if temporary(resp.StatusCode) {
			cause = protocol.CauseStoreUnreachable
		}
		return nil, protocol.Failf(cause, "%s returned %d %s", t.name, resp.StatusCode, oauthCode(resp.StatusCode, body))
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

// oauthCode leaves out the error's description, which has request IDs and times.
func oauthCode(status int, body []byte) string {
	var refusal struct {
		Error string `json:"error"`
		Entra []int  `json:"error_codes"`
	}
	switch {
	case json.Unmarshal(body, &refusal) != nil, !codePattern.MatchString(refusal.Error):
		return http.StatusText(status)
	case len(refusal.Entra) > 0:
		return fmt.Sprintf("%s (AADSTS%d)", refusal.Error, refusal.Entra[0])
	}
	return refusal.Error
}

// roundTripper is an http.RoundTripper, and a transport of the Azure SDK.
type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(req *http.Request) (*http.Response, error) { return f(req) }

func (f roundTripper) Do(req *http.Request) (*http.Response, error) { return f(req) }
