package store

import (
	"context"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/go-logr/logr"
)

var (
	FileFailure  = fileFailure
	BundledRoots = bundledRoots
)

const TemporaryPrefix = temporaryPrefix

func ServeOn(ctx context.Context, l net.Listener, dir, tlsDir string, readOnly bool) error {
	return serve(ctx, l, &handler{directory{dir}, readOnly, logr.Discard()}, tlsDir)
}

// Hurry makes a remote store retry once, at once, and sets its stall timeout.
func Hurry(s Store, stall time.Duration) Store {
	var t *transport
	switch s := s.(type) {
	case *s3:
		t = s.transport
	case *cloud:
		t = s.transport
	case *client:
		t = s.transport
	}
	t.stall, t.backoff = stall, []time.Duration{0}
	return s
}

// UseRoleEndpoint points the role credentials at a mock.
func UseRoleEndpoint(s Store, endpoint string) {
	s.(*s3).role = roleCredentials("us-east-1", endpoint)
}

// SetClockAhead makes a store's temporary credentials age.
func SetClockAhead(s Store, by time.Duration) {
	now := func() time.Time { return time.Now().Add(by) }
	switch s := s.(type) {
	case *s3:
		s.role.now = now
	case *cloud:
		s.tokens.now = now
	}
}

// CreateBucket creates a bucket without versioning.
func CreateBucket(ctx context.Context, s Store) error {
	return s.(*s3).call(ctx, s3Request{method: http.MethodPut})
}

// CountStats lists a directory until the first limit entries, and returns how many files it examined.
func CountStats(dir, prefix string, depth Depth, limit int) (stats int, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return 0, err
	}
	defer root.Close()
	w := walker{root: root, lstat: func(dir *os.Root, name string) (fs.FileInfo, error) {
		stats++
		return dir.Lstat(name)
	}}
	_, err = w.walk(prefix, depth, func(Object) bool {
		limit--
		return limit > 0
	})
	return stats, err
}

// DialOnly sends every request of a bucket to one address, whatever its host.
func DialOnly(s Store, address string) Store {
	t := s.(*s3).http
	t.Proxy = nil
	t.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return dial(ctx, network, address)
	}
	return s
}

func CloudURL(s Store) string { return s.(*cloud).url }

func BucketURL(s Store) string { return s.(*s3).bucket }

// PutBucket sets a subresource of the bucket. Without one, it creates the bucket with Object Lock and versioning.
func PutBucket(ctx context.Context, s Store, subresource, body string) error {
	b, _ := bucketOf(s)
	q := s3Request{method: http.MethodPut, header: http.Header{"X-Amz-Bucket-Object-Lock-Enabled": {"true"}}}
	if subresource != "" {
		q.query, q.header, q.data = url.Values{subresource: {""}}, b.putHeader([]byte(body), PutOptions{}), []byte(body)
	}
	return b.call(ctx, q)
}

func GetBucket(ctx context.Context, s Store, subresource string) ([]byte, error) {
	b, _ := bucketOf(s)
	return b.fetch(ctx, url.Values{subresource: {""}})
}
