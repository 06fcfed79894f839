package store

import (
	"context"
	"errors"
	"io"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

// ErrUnlisted is in the chain of the error for an object that was stored and that a listing does not show.
var ErrUnlisted = errors.New("the store's listings do not show it")

// bucketOf returns the bucket behind a store and the path of its keys; nil for another kind of store.
func bucketOf(s Store) (*s3, string) {
	p, ok := s.(prefixed)
	if !ok {
		p = prefixed{store: s}
	}
	bucket, _ := p.store.(*s3)
	return bucket, p.prefix
}

// MayListElsewhere reports whether the endpoint seems to name the bucket. Some servers then list nothing, without an error.
func MayListElsewhere(s Store) bool {
	bucket, _ := bucketOf(s)
	return bucket != nil && bucket.bucketTwice
}

// CheckListed fails unless a shallow listing of its parent shows an object or a directory that is known to exist.
// Recovery finds everything by listing, so what is not listed is lost.
func CheckListed(ctx context.Context, s Store, key string) error {
	parent := key[:strings.LastIndex(strings.TrimSuffix(key, "/"), "/")+1]
	for o, err := range s.List(ctx, parent, Shallow) {
		if err != nil || o.Key == key {
			return err
		}
	}
	return Unlisted(s, key)
}

// Unlisted is the error for a stored object that a listing does not show.
func Unlisted(s Store, key string) error {
	remedy := "endpoint must be the server's URL without a bucket's name, and listings must not be cached or delayed"
	if bucket, _ := bucketOf(s); bucket != nil && bucket.bucketTwice {
		remedy = bucketTwiceRemedy
	}
	return unlisted{protocol.Failf(protocol.CauseStoreMisconfigured, "%s was stored, but %v, so no recovery would find it; %s", key, ErrUnlisted, remedy)}
}

type unlisted struct{ error }

func (u unlisted) Unwrap() []error { return []error{u.error, ErrUnlisted} }

// CheckAccess tests whether objects can be listed, read and written beside a key, which need not exist. It keeps
// nothing. Only an object store is tested for writes: all clients of a volume store have the same rights.
func CheckAccess(ctx context.Context, s Store, key string) error {
	body, err := s.Get(ctx, key, Range{Length: 1})
	if err == nil {
		_, err = io.Copy(io.Discard, body)
		_ = body.Close()
	}
	present := err == nil
	if !present && protocol.CauseOf(err) != protocol.CauseObjectMissing {
		return err
	}
	if err := CheckListed(ctx, s, key); err != nil && (present || !errors.Is(err, ErrUnlisted)) {
		return err
	}
	if bucket, path := bucketOf(s); bucket != nil {
		return bucket.checkWrite(ctx, path+key+".write-test")
	}
	if c, path := cloudOf(s); c != nil {
		return c.checkWrite(ctx, path+key+".write-test")
	}
	return nil
}

// checkRealWrite stores an object and deletes it. It decides a test write that got an unknown 400, which is either this
// server's code for a wrong digest, or a fault such as a disabled KMS key.
func checkRealWrite(ctx context.Context, s Store, key string) error {
	if err := s.Put(ctx, key, []byte("sent"), PutOptions{Bulk: true}); err != nil {
		return err
	}
	_ = s.Delete(ctx, key) // Writes work, whether or not the object stays.
	return nil
}
