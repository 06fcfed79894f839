package store

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"sync/atomic"

	"cnmsql.co/operator/internal/protocol"
)

// s3 is a bucket. It uses minio-go's signers and credential providers but sends its four requests itself: minio-go's
// client rejects an endpoint with a path, and reports any 404 page as a missing object.
type s3 struct {
	*transport
	config protocol.S3
	// bucket is the bucket's URL, without a slash at the end.
	bucket      string
	virtualHost bool
	// bucketTwice is set if the endpoint seems to name the bucket already.
	bucketTwice bool
	// role is nil with a configured access key.
	role *credentialCache[accessKey]
	// unconditional and listV1 are set once the server has shown that it lacks the newer feature.
	unconditional, listV1 atomic.Bool
	// creates is set once an object was stored, and cleared when a new one is denied.
	creates atomic.Bool
}

func (s *s3) Put(ctx context.Context, key string, data []byte, o PutOptions) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	err := s.put(ctx, key, data, o)
	if r := refusalOf(err); r.forbidden() || r.Cause == protocol.CauseStoreLocked {
		return s.explainPut(ctx, key, data, o, r)
	}
	if err == nil {
		s.creates.Store(true)
	}
	return err
}

func (s *s3) put(ctx context.Context, key string, data []byte, o PutOptions) error {
	q := s3Request{method: http.MethodPut, key: key, header: s.putHeader(data, o), data: data}
	if !o.Immutable || s.unconditional.Load() {
		return s.call(ctx, q)
	}
	q.header.Set("If-None-Match", "*")
	err := s.call(ctx, q)
	switch refusal := refusalOf(err); {
	case refusal.status == http.StatusPreconditionFailed:
		return compare(ctx, s, s.name, key, data)
	case refusal.unsupported():
		q.header.Del("If-None-Match")
		if err = s.call(ctx, q); err == nil {
			s.unconditional.Store(true)
		}
	}
	return err
}

// putHeader has Content-MD5: every server checks it, and buckets with Object Lock require it.
func (s *s3) putHeader(data []byte, o PutOptions) http.Header {
	sum := md5.Sum(data)
	h := http.Header{}
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
	if o.Bulk && s.config.StorageClass != "" {
		h.Set("X-Amz-Storage-Class", s.config.StorageClass)
	}
	if id, ok := strings.CutPrefix(s.config.ServerSideEncryption, "aws:kms:"); ok {
		h.Set("X-Amz-Server-Side-Encryption", "aws:kms")
		h.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", id)
	} else if s.config.ServerSideEncryption != "" {
		h.Set("X-Amz-Server-Side-Encryption", s.config.ServerSideEncryption)
	}
	return h
}

// compare accepts an existing object with our content: an earlier attempt succeeded and its response was lost.
func compare(ctx context.Context, s Store, name, key string, data []byte) error {
	body, err := s.Get(ctx, key, Range{})
	if protocol.CauseOf(err) == protocol.CauseObjectMissing {
		return protocol.Failf(protocol.CauseStoreUnreachable, "%s refused to overwrite %s and then did not find it", name, key)
	}
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	present, ours := sha256.New(), sha256.Sum256(data)
	if _, err := io.Copy(present, io.LimitReader(body, int64(len(data))+1)); err != nil {
		return err
	}
	if !bytes.Equal(present.Sum(nil), ours[:]) {
		return exists(key)
	}
	return nil
}

func (s *s3) Get(ctx context.Context, key string, r Range) (io.ReadCloser, error) {
	if err := CheckRead(key, r); err != nil {
		return nil, err
	}
	q := s3Request{method: http.MethodGet, key: key, header: http.Header{}}
	if r.Length > 0 && r.Length <= math.MaxInt64-r.Offset {
		q.header.Set("Range", fmt.Sprintf("bytes=%d-%d", r.Offset, r.Offset+r.Length-1))
	} else if r.Offset > 0 {
		q.header.Set("Range", fmt.Sprintf("bytes=%d-", r.Offset))
	}
	resp, err := s.request(ctx, q)
	if refusalOf(err).forbidden() {
		resp, err = s.explainGet(ctx, q, err)
	}
	if refusalOf(err).status == http.StatusRequestedRangeNotSatisfiable {
		return http.NoBody, nil
	}
	if err != nil {
		return nil, err
	}
	if resp.ContentLength == 0 && resp.Header.Get("Etag") == `""` { // SeaweedFS returns this for a directory.
		drain(resp)
		return nil, missing(key)
	}
	if resp.StatusCode != http.StatusPartialContent { // the server ignored the range
		if _, err := io.CopyN(io.Discard, resp.Body, r.Offset); err != nil && !errors.Is(err, io.EOF) {
			_ = resp.Body.Close()
			return nil, err
		}
	}
	return limited(resp.Body, r.Length), nil
}

func (s *s3) Delete(ctx context.Context, key string) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	err := s.call(ctx, s3Request{method: http.MethodDelete, key: key})
	if refusalOf(err).forbidden() {
		err = s.explainDelete(ctx, key, err)
	}
	if protocol.CauseOf(err) == protocol.CauseObjectMissing {
		return nil
	}
	return err
}

// request makes a request with retries. The caller closes the response's body.
func (s *s3) request(ctx context.Context, q s3Request) (resp *http.Response, err error) {
	err = s.retry(ctx, func() (err error) {
		resp, err = s.attempt(ctx, q)
		return err
	})
	return resp, err
}

// call makes a request whose response has no content.
func (s *s3) call(ctx context.Context, q s3Request) error {
	resp, err := s.request(ctx, q)
	if err == nil {
		drain(resp)
	}
	return err
}
