package store

import (
	"context"
	"io"
	"iter"
	"time"
)

// Store holds objects by key. Keys are relative to the configured path and use "/". It is safe for concurrent use.
//
// Errors carry a protocol.Cause. Only an object that is certainly absent gives protocol.CauseObjectMissing: a denied
// request or a missing bucket never does.
type Store interface {
	// Put stores an object whole or not at all.
	Put(ctx context.Context, key string, data []byte, o PutOptions) error
	// Get reads an object, or a range of it.
	Get(ctx context.Context, key string, r Range) (io.ReadCloser, error)
	// List yields the objects whose keys begin with a prefix, which is empty or ends in "/". The objects of one directory
	// come in the order of their keys. Directories may not: SeaweedFS lists "a/" before "a-1/".
	List(ctx context.Context, prefix string, depth Depth) iter.Seq2[Object, error]
	// Delete removes an object. Deleting an absent one is no error.
	Delete(ctx context.Context, key string) error
}

// PutOptions are the options of one Put.
type PutOptions struct {
	// Immutable refuses to replace different content, with protocol.CauseObjectExists, where the store supports that.
	// Repeating a Put with the same content succeeds.
	Immutable bool
	// Bulk marks the data of a base backup, to which the configured storage class applies.
	Bulk bool
}

// Range is a part of an object. The zero value is all of it; a Length of 0 or past the end reads to the end.
type Range struct{ Offset, Length int64 }

// Depth is how far List descends.
type Depth bool

// The depths.
const (
	// Recursive lists every object under the prefix.
	Recursive Depth = true
	// Shallow lists the objects directly under the prefix, and each directory as a key that ends in "/". Some
	// servers go on listing a directory whose objects were all deleted.
	Shallow Depth = false
)

// Object is an entry of a listing.
type Object struct {
	Key      string
	Size     int64
	Modified time.Time
}
