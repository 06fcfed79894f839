package repository

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// maxDocument bounds a JSON object, in bytes. The manifest of a 10 TiB backup fits.
const maxDocument = 64 << 20

// largeDocument is the size from which documents are read one at a time. The manifest of a 1 TB backup has 6 MiB.
const largeDocument = 256 << 10

// document is a JSON document of the store.
type document interface {
	format.Info | format.Manifest | format.Index | format.Expired | format.Chunk | format.Logical
}

// envelope wraps every document with its format and checksum, so that damage that leaves valid JSON is noticed too.
type envelope struct {
	Format         int             `json:"format"`
	SHA256         string          `json:"sha256"`
	Authentication authentication  `json:"authentication,omitzero"`
	Document       json.RawMessage `json:"document"`
}

// marshal returns a document as one line.
func marshal[D document](r *Repository, key string, d D) ([]byte, error) {
	raw, err := json.Marshal(d)
	if err != nil {
		return nil, err
	}
	e := envelope{Format: formatOf(d), SHA256: describe(raw).SHA256, Document: raw}
	e.Authentication = r.sign(key, e)
	line, err := json.Marshal(e)
	return append(line, '\n'), err
}

// formatOf is the version in a document's envelope.
func formatOf[D document](d D) int {
	switch d := any(d).(type) {
	case format.Info:
		return max(d.Format, format.Format)
	case format.Index:
		return max(d.Format, format.Format)
	case format.Manifest:
		return max(d.Format, format.Format)
	}
	return format.Format
}

// knownFormats are the versions that a kind of document has.
func knownFormats[D document](d D) []int {
	switch any(d).(type) {
	case format.Info:
		return []int{format.Format, format.FormatReused, format.FormatBases}
	case format.Index:
		return []int{format.Format, format.FormatReused}
	case format.Manifest:
		return []int{format.Format, format.FormatBases}
	}
	return []int{format.Format}
}

func unmarshal[D document](ctx context.Context, r *Repository, key string, line []byte) (d D, e envelope, err error) {
	if err := json.Unmarshal(line, &e); err != nil || e.Format == 0 {
		return d, e, damaged(key, "it is not a JSON document with a format version")
	}
	if !slices.Contains(knownFormats(d), e.Format) {
		return d, e, protocol.Failf(protocol.CauseUnknownFormat, "%s has format %d, which this version cannot read: upgrade the operator", key, e.Format)
	}
	if describe(e.Document).SHA256 != e.SHA256 {
		return d, e, damaged(key, "its SHA-256 is not the recorded one")
	}
	if key == format.InfoKey {
		r.learnFrom(key, e)
	}
	var content D
	if err := json.Unmarshal(e.Document, &content); err != nil {
		return d, e, damaged(key, err.Error())
	}
	if err := authenticate(ctx, r, key, e, &content); err != nil {
		return d, e, err
	}
	return content, e, nil
}

func get[D document](ctx context.Context, r *Repository, key string) (D, error) {
	d, _, err := getEnveloped[D](ctx, r, key)
	return d, err
}

func getEnveloped[D document](ctx context.Context, r *Repository, key string) (d D, e envelope, err error) {
	body, err := r.store.Get(ctx, r.key(key), store.Range{})
	if err != nil {
		return d, e, fmt.Errorf("reading %s: %w", key, err)
	}
	defer func() { _ = body.Close() }()
	line, err := io.ReadAll(io.LimitReader(body, largeDocument))
	if err == nil && len(line) == largeDocument {
		r.decoding.Lock()
		defer r.decoding.Unlock()
		line, err = io.ReadAll(io.LimitReader(io.MultiReader(bytes.NewReader(line), body), maxDocument))
	}
	if err != nil {
		return d, e, fmt.Errorf("reading %s: %w", key, err)
	}
	return unmarshal[D](ctx, r, key, line)
}

// put stores a document and returns the object's SHA-256.
func put[D document](ctx context.Context, r *Repository, key string, d D, o store.PutOptions) (string, error) {
	if _, err := r.storedPolicy(ctx); err != nil {
		return "", err
	}
	line, err := marshal(r, key, d)
	if err == nil {
		err = r.store.Put(ctx, r.key(key), line, o)
	}
	if err != nil {
		return "", fmt.Errorf("writing %s: %w", key, err)
	}
	return describe(line).SHA256, nil
}
