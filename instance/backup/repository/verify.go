package repository

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
)

// opens reports whether the repository has a recipient's key. An unknown recipient may be any.
func (r *Repository) opens(recipient string) bool {
	return recipient == "" || recipient == format.Unencrypted || slices.Contains(r.codec.Recipients(), recipient)
}

// probe finds the recipient of an object whose encoded content begins at an offset.
func (r *Repository) probe(ctx context.Context, key string, offset int64) (string, error) {
	start, err := r.read(ctx, nil, key, store.Range{Offset: offset, Length: usualHeader}, usualHeader)
	if err != nil {
		return "", err
	}
	name, err := r.codec.RecipientOf(start)
	if err != nil {
		return "", fmt.Errorf("decoding %s: %w", key, err)
	}
	return cmp.Or(name, format.Unencrypted), nil
}

// verify reads a chunk, a part or a manifest as a recovery would, but without holding the content in memory.
func (r *Repository) verify(ctx context.Context, key string) error {
	var want format.Part
	_, _, isChunk := format.ParseChunkKey(key)
	if !isChunk {
		id, _, _ := strings.Cut(strings.TrimPrefix(key, format.BasePrefix), "/")
		m, err := r.openManifest(ctx, id)
		_, n, isPart := format.ParsePartKey(key)
		if err != nil || !isPart || n >= len(m.Parts) {
			return err
		}
		want = m.Parts[n]
	}
	object, err := r.store.Get(ctx, r.key(key), store.Range{})
	if err != nil {
		return fmt.Errorf("reading %s: %w", key, err)
	}
	defer func() { _ = object.Close() }()
	source := &watchedReader{Reader: io.LimitReader(object, maxHeader+maxStoredPart)}
	in := bufio.NewReader(source)
	if isChunk {
		line, _ := in.ReadBytes('\n') // source keeps the error.
		var c format.Chunk
		if c, err = r.parseHeader(ctx, key, line); err == nil {
			err = r.requireKey(key, c.Recipient)
		}
		want = c.Body
	}
	if err == nil {
		err = r.verifyBody(key, in, want)
	}
	if source.err != nil {
		return fmt.Errorf("reading %s: %w", key, source.err)
	}
	return err
}

func (r *Repository) verifyBody(key string, in io.Reader, want format.Part) error {
	sum := sha256.New()
	body := io.TeeReader(io.LimitReader(in, want.Size), sum)
	decoded := r.codec.Verify(body)
	if _, err := io.Copy(io.Discard, body); err != nil {
		return err
	}
	if hex.EncodeToString(sum.Sum(nil)) != want.SHA256 {
		return damaged(key, "its size or SHA-256 is not the recorded one")
	}
	if decoded != nil {
		return fmt.Errorf("decoding %s: %w", key, decoded)
	}
	return nil
}

// watchedReader keeps a transport's error, which a decoder would report as damage.
type watchedReader struct {
	io.Reader
	err error
}

func (w *watchedReader) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
	return n, err
}
