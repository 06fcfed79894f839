package store

import (
	"context"
	"encoding/xml"
	"io"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// maxPage bounds a response of 1000 keys of 1024 escaped bytes each.
const maxPage = 8 << 20

// page is a response of ListObjects, version 1 or 2.
type page struct {
	XMLName               xml.Name `xml:"ListBucketResult"`
	IsTruncated           bool
	NextContinuationToken string
	NextMarker            string
	Contents              []struct {
		Key          string
		Size         int64
		LastModified time.Time
	}
	CommonPrefixes []struct{ Prefix string }
}

// cursor is where the next page begins.
type cursor struct{ token, marker string }

func (s *s3) List(ctx context.Context, prefix string, depth Depth) iter.Seq2[Object, error] {
	return listing(prefix, func(emit func(Object) bool) error {
		var at cursor
		var previous string
		for {
			p, err := s.page(ctx, prefix, depth, at)
			if err != nil {
				return err
			}
			objects, last := p.objects()
			for _, o := range objects {
				// Some servers repeat a directory on the next page.
				if o.Key != previous && !emit(o) {
					return nil
				}
				previous = o.Key
			}
			if !p.IsTruncated {
				return nil
			}
			next := cursor{token: p.NextContinuationToken, marker: max(last, at.marker)}
			if p.NextMarker != "" {
				next.marker = p.NextMarker
			}
			if next == at {
				return protocol.Failf(protocol.CauseStoreMisconfigured, "listing /%s: %s returns the same page again", prefix, s.name)
			}
			at = next
		}
	})
}

// objects leaves out the empty objects that consoles create as folders. last is the highest key, those included.
func (p *page) objects() (objects []Object, last string) {
	for _, c := range p.Contents {
		if last = max(last, c.Key); !strings.HasSuffix(c.Key, "/") {
			objects = append(objects, Object{Key: c.Key, Size: c.Size, Modified: c.LastModified})
		}
	}
	for _, c := range p.CommonPrefixes {
		last = max(last, c.Prefix)
		objects = append(objects, Object{Key: c.Prefix})
	}
	slices.SortFunc(objects, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })
	return objects, last
}

// page falls back to version 1 for a server that rejects version 2, or ignores it and so returns no token.
func (s *s3) page(ctx context.Context, prefix string, depth Depth, at cursor) (*page, error) {
	query := url.Values{"prefix": {prefix}}
	if depth == Shallow {
		query.Set("delimiter", "/")
	}
	if !s.listV1.Load() && (at.token != "" || at.marker == "") {
		query.Set("list-type", "2")
		if at.token != "" {
			query.Set("continuation-token", at.token)
		}
		p, err := s.fetchPage(ctx, query)
		if !refusalOf(err).unsupported() {
			return p, err
		}
		query.Del("list-type")
		query.Del("continuation-token")
	}
	if at.marker != "" {
		query.Set("marker", at.marker)
	}
	p, err := s.fetchPage(ctx, query)
	if err == nil {
		s.listV1.Store(true)
	}
	return p, err
}

func (s *s3) fetchPage(ctx context.Context, query url.Values) (*page, error) {
	text, err := s.fetch(ctx, query)
	if err != nil {
		return nil, err
	}
	p := &page{}
	if xml.Unmarshal(text, p) != nil {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured,
			"%s did not return an S3 listing; check that endpoint is the S3 API and not a web console, and check forcePathStyle", s.name)
	}
	return p, nil
}

// fetch returns the response to a GET of the bucket.
func (s *s3) fetch(ctx context.Context, query url.Values) (text []byte, err error) {
	err = s.retry(ctx, func() error {
		resp, err := s.attempt(ctx, s3Request{method: http.MethodGet, query: query})
		if err != nil {
			return err
		}
		defer drain(resp)
		text, err = io.ReadAll(io.LimitReader(resp.Body, maxPage))
		return err
	})
	return text, err
}
