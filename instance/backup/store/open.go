package store

import (
	"context"
	"io"
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cnmsql.co/operator/internal/protocol"
)

// Open returns the configured store, with c.Path before every key. It makes no network call.
func Open(c protocol.Store) (Store, error) {
	s, err := openRoot(c)
	if err != nil {
		return nil, err
	}
	path := strings.Trim(c.Path, "/")
	if path == "" {
		return s, nil
	}
	if CheckKey(path) != nil {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured,
			`path: %q is invalid; use names separated by single slashes, without "." or ".."`, c.Path)
	}
	return prefixed{s, path + "/"}, nil
}

func openRoot(c protocol.Store) (Store, error) {
	switch kinds := []bool{c.S3 != nil, c.GCS != nil, c.Azure != nil, c.Server != nil, c.Directory != ""}; {
	case slices.Contains(kinds[slices.Index(kinds, true)+1:], true): // more than one
	case c.S3 != nil:
		return newS3(*c.S3)
	case c.GCS != nil:
		return newGCS(*c.GCS)
	case c.Azure != nil:
		return newAzure(*c.Azure)
	case c.Server != nil:
		return newClient(*c.Server)
	case c.Directory != "":
		return NewDirectory(c.Directory), nil
	}
	return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "set exactly one of objectStore and volumeStore")
}

// CheckKey rejects a key that is not a clean relative path, so that it means the same in every kind of store.
func CheckKey(key string) error {
	valid := utf8.ValidString(key) && !strings.ContainsFunc(key, unicode.IsControl)
	for name := range strings.SplitSeq(key, "/") {
		valid = valid && name != "" && name != "." && name != ".." && !strings.HasPrefix(name, temporaryPrefix)
	}
	if !valid {
		return protocol.Failf(protocol.CauseStoreMisconfigured, "%q is not a valid object key", key)
	}
	return nil
}

// CheckPrefix rejects a prefix that is neither empty nor a valid key followed by "/".
func CheckPrefix(prefix string) error {
	if key, ok := strings.CutSuffix(prefix, "/"); prefix != "" && (!ok || CheckKey(key) != nil) {
		return protocol.Failf(protocol.CauseStoreMisconfigured, "%q is not a valid key prefix", prefix)
	}
	return nil
}

// CheckRead rejects an invalid key or a negative range.
func CheckRead(key string, r Range) error {
	if r.Offset < 0 || r.Length < 0 {
		return protocol.Failf(protocol.CauseOther, "reading %s: offset %d and length %d must not be negative", key, r.Offset, r.Length)
	}
	return CheckKey(key)
}

func missing(key string) error {
	return protocol.Failf(protocol.CauseObjectMissing, "object %s does not exist", key)
}

func exists(key string) error {
	return protocol.Failf(protocol.CauseObjectExists, "object %s already exists with different content", key)
}

// listing turns a function that emits objects into a listing that ends with the function's error.
func listing(prefix string, list func(emit func(Object) bool) error) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		err, wanted := CheckPrefix(prefix), true
		if err == nil {
			err = list(func(o Object) bool {
				wanted = wanted && yield(o, nil)
				return wanted
			})
		}
		if err != nil && wanted {
			yield(Object{}, err)
		}
	}
}

// limited reads at most length bytes of body, or all of it for 0.
func limited(body io.ReadCloser, length int64) io.ReadCloser {
	if length == 0 {
		return body
	}
	return struct {
		io.Reader
		io.Closer
	}{io.LimitReader(body, length), body}
}

type prefixed struct {
	store  Store
	prefix string
}

func (p prefixed) Put(ctx context.Context, key string, data []byte, o PutOptions) error {
	return p.store.Put(ctx, p.prefix+key, data, o)
}

func (p prefixed) Get(ctx context.Context, key string, r Range) (io.ReadCloser, error) {
	return p.store.Get(ctx, p.prefix+key, r)
}

func (p prefixed) Delete(ctx context.Context, key string) error {
	return p.store.Delete(ctx, p.prefix+key)
}

func (p prefixed) List(ctx context.Context, prefix string, depth Depth) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		for o, err := range p.store.List(ctx, p.prefix+prefix, depth) {
			o.Key = strings.TrimPrefix(o.Key, p.prefix)
			if !yield(o, err) {
				return
			}
		}
	}
}
