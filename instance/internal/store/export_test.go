package store

import (
	"context"
	"net"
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
	case *client:
		t = s.transport
	}
	t.stall, t.backoff = stall, []time.Duration{0}
	return s
}

// UseRoleEndpoint points the role credentials at a mock.
func UseRoleEndpoint(s Store, endpoint string) {
	s.(*s3).credentials = roleCredentials("us-east-1", endpoint)
}

func BucketURL(s Store) string { return s.(*s3).bucket }
