package repository

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/internal/backup/format"
	"cnmsql.co/operator/instance/internal/backup/store"
	"cnmsql.co/operator/instance/protocol"
)

// maxDocument bounds a JSON object, in bytes. The manifest of a 10 TiB backup fits.
const maxDocument = 64 << 20

// document is a JSON document of the store.
type document interface {
	format.Info | format.Manifest | format.Index | format.Expired | format.Chunk | format.Logical
}

// envelope wraps every document with its format and checksum, so that damage that leaves valid JSON is noticed too.
type envelope struct {
	Format   int             `json:"format"`
	SHA256   string          `json:"sha256"`
	Document json.RawMessage `json:"document"`
}

// marshal returns a document as one line.
func marshal[D document](d D) ([]byte, error) {
	raw, err := json.Marshal(d)
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(envelope{Format: formatOf(d), SHA256: describe(raw).SHA256, Document: raw})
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

func unmarshal[D document](key string, line []byte) (D, error) {
	var d D
	var e envelope
	if err := json.Unmarshal(line, &e); err != nil || e.Format == 0 {
		return d, damaged(key, "it is not a JSON document with a format version")
	}
	if !slices.Contains(knownFormats(d), e.Format) {
		return d, protocol.Failf(protocol.CauseUnknownFormat, "%s has format %d, which this version cannot read: upgrade the operator", key, e.Format)
	}
	if describe(e.Document).SHA256 != e.SHA256 {
		return d, damaged(key, "its SHA-256 is not the recorded one")
	}
	if err := json.Unmarshal(e.Document, &d); err != nil {
		return d, damaged(key, err.Error())
	}
	return d, nil
}

func get[D document](ctx context.Context, r *Repository, key string) (D, error) {
	line, err := r.read(ctx, nil, key, store.Range{}, maxDocument)
	if err != nil {
		var none D
		return none, err
	}
	return unmarshal[D](key, line)
}

// put stores a document and returns the object's SHA-256.
func put[D document](ctx context.Context, r *Repository, key string, d D, o store.PutOptions) (string, error) {
	line, err := marshal(d)
	if err == nil {
		err = r.store.Put(ctx, r.key(key), line, o)
	}
	if err != nil {
		return "", fmt.Errorf("writing %s: %w", key, err)
	}
	return describe(line).SHA256, nil
}
