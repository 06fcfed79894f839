package store

import (
	"context"
	"net/http"
	"net/url"

	"cnmsql.co/operator/internal/protocol"
)

// A plain 403 has three meanings: a missing permission, an absent object (Ceph, and Amazon S3 if s3:ListBucket is
// limited to a prefix), and an object under a retention lock. A listing of the key distinguishes them.

// listed reports whether an object exists. A key sorts before all others that it is a prefix of, so one entry is enough.
func (s *s3) listed(ctx context.Context, key string) (bool, error) {
	query := url.Values{"prefix": {key}, "max-keys": {"1"}}
	if !s.listV1.Load() {
		query.Set("list-type", "2")
	}
	p, err := s.fetchPage(ctx, query)
	if refusalOf(err).unsupported() {
		query.Del("list-type")
		p, err = s.fetchPage(ctx, query)
	}
	if err != nil {
		return false, err
	}
	for _, c := range p.Contents {
		if c.Key == key {
			return true, nil
		}
	}
	if p.IsTruncated && len(p.Contents) == 0 {
		return false, protocol.Failf(protocol.CauseStoreUnreachable, "listing /%s: %s returned an incomplete page", key, s.name)
	}
	return false, nil
}

// unexplained is the error for a denial whose listing failed too. An outage must stay one, so that it is retried.
func unexplained(denial, listing error) error {
	if refusalOf(listing).status != 0 && protocol.CauseOf(listing) != protocol.CauseStoreUnreachable {
		return denial
	}
	return listing
}

func (s *s3) explainGet(ctx context.Context, q s3Request, denial error) (*http.Response, error) {
	switch present, err := s.listed(ctx, q.key); {
	case err != nil:
		return nil, unexplained(denial, err)
	case !present:
		return nil, missing(q.key)
	}
	return s.request(ctx, q) // It may have been stored since the denial.
}

func (s *s3) explainDelete(ctx context.Context, key string, denial error) error {
	switch present, err := s.listed(ctx, key); {
	case err != nil:
		return unexplained(denial, err)
	case !present:
		return missing(key)
	}
	return protocol.Failf(protocol.CauseStoreAccessDenied,
		"%s refuses to delete %s; either s3:DeleteObject is not granted, or the object is locked: %s", s.name, key, lockRemedy)
}

func (s *s3) explainPut(ctx context.Context, key string, data []byte, o PutOptions, denial *refusal) error {
	switch present, err := s.listed(ctx, key); {
	case err != nil:
		return unexplained(denial, err)
	case !present:
		s.creates.Store(false)
		return denial
	}
	// The content may be ours, from an attempt whose response was lost.
	err := compare(ctx, s, s.name, key, data)
	switch {
	case protocol.CauseOf(err) != protocol.CauseObjectExists, o.Immutable:
		return err
	case denial.Cause == protocol.CauseStoreLocked:
		return denial
	case s.creates.Load():
		return protocol.Failf(protocol.CauseStoreLocked,
			"%s has accepted new objects but refuses to overwrite %s; %s. If it has no lock, check s3:PutObject", s.name, key, lockRemedy)
	}
	return protocol.Failf(protocol.CauseStoreAccessDenied,
		"%s refuses to overwrite %s; either s3:PutObject is not granted, or the object is locked: %s", s.name, key, lockRemedy)
}
