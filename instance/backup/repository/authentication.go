package repository

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// Only documents have MACs. Each has the SHA-256 of the parts or the chunk body that it describes.

// authentication is the part of an envelope that a writer with a key adds. Earlier versions ignore it.
type authentication struct {
	// Required is set if the archive began with a key, so that every document must have MACs.
	Required bool       `json:"required,omitempty"`
	MACs     store.MACs `json:"macs"`
}

// policy is what a Repository knows of its archive's authentication.Required.
type policy struct {
	mu              sync.Mutex
	known, required bool
}

func (p *policy) get() (known, required bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.known, p.required
}

// learn records the archive's policy. A holder of a key never lowers it, so a running archiver undoes its removal.
func (r *Repository) learn(required bool) {
	r.policy.mu.Lock()
	defer r.policy.mu.Unlock()
	r.policy.known, r.policy.required = true, required || r.policy.required && r.hasKey()
}

func (r *Repository) hasKey() bool { return len(r.codec.Recipients()) > 0 }

// signed is the message of a document's MACs. It has the object's key, so that no document can replace another.
func (r *Repository) signed(key string, e envelope) string {
	return fmt.Sprintf("%s\n%s\n%t", r.key(key), e.SHA256, e.Authentication.Required)
}

func (r *Repository) sign(key string, e envelope) authentication {
	if !r.hasKey() {
		return authentication{}
	}
	_, e.Authentication.Required = r.policy.get()
	e.Authentication.MACs = r.codec.Sign(r.signed(key, e))
	return e.Authentication
}

// envelopeOf reads an envelope without checking its document.
func (r *Repository) envelopeOf(ctx context.Context, key string) (e envelope, err error) {
	line, err := r.read(ctx, nil, key, store.Range{}, maxDocument)
	if err == nil && (json.Unmarshal(line, &e) != nil || e.Format == 0) {
		err = damaged(key, "it is not a JSON document with a format version")
	}
	return e, err
}

// learnFrom takes the policy from a document, unless that may have been stripped of it. It reports whether it did.
func (r *Repository) learnFrom(key string, e envelope) bool {
	a := e.Authentication
	if !a.Required && r.hasKey() && r.codec.Check(r.signed(key, e), a.MACs) != store.Authentic {
		return false
	}
	r.learn(a.Required)
	return true
}

// findPolicy reads documents until one has the policy, so that only a rewrite of all of them lifts it. It reports whether
// the archive has no documents.
func (r *Repository) findPolicy(ctx context.Context) (empty bool, err error) {
	empty = true
	for _, prefix := range []string{"", format.IndexPrefix, format.BasePrefix, format.LogicalPrefix} {
		objects := []store.Object{{Key: format.InfoKey}}
		if prefix != "" {
			if objects, err = r.list(ctx, prefix, store.Shallow); err != nil {
				return false, err
			}
		}
		for _, o := range objects {
			if strings.HasSuffix(o.Key, "/") {
				o.Key += "manifest.json"
			}
			switch e, err := r.envelopeOf(ctx, o.Key); {
			case err == nil && r.learnFrom(o.Key, e), err != nil && !lost(err):
				return false, err
			case !absent(err):
				empty = false
			}
		}
	}
	r.learn(false)
	return empty, nil
}

// storedPolicy reports whether the archive requires authentication. Without a key, it makes no request.
func (r *Repository) storedPolicy(ctx context.Context) (required bool, err error) {
	if known, _ := r.policy.get(); !known && r.hasKey() {
		_, err = r.findPolicy(ctx)
	}
	_, required = r.policy.get()
	return required, err
}

// Authenticated reports whether this Repository refuses documents that no holder of its keys wrote.
func (r *Repository) Authenticated(ctx context.Context) (bool, error) {
	if setting := r.codec.Authentication(); setting != "" {
		return setting == store.AuthenticationRequired, nil
	}
	return r.storedPolicy(ctx)
}

// Warning tells the holder of a key that the archive's objects are not authenticated. It is empty if they are.
func (r *Repository) Warning(ctx context.Context) (string, error) {
	if authenticated, err := r.Authenticated(ctx); err != nil || authenticated || !r.hasKey() {
		return "", err
	}
	why := "it began before encryptionKey was set or with an earlier version, or its authentication was removed"
	if r.codec.Authentication() == store.AuthenticationOptional {
		why = fmt.Sprintf("encryptionKey has the line %q", store.AuthenticationOptional.Comment())
	}
	return "The archive is not authenticated, so check that nobody else could write to the store: " + why + ".", nil
}

// authenticate refuses a document of an authenticated archive unless a holder of the key wrote it.
func authenticate[D document](ctx context.Context, r *Repository, key string, e envelope, d *D) error {
	proof := r.codec.Check(r.signed(key, e), e.Authentication.MACs)
	if proof == store.Authentic {
		return nil
	}
	if required, err := r.Authenticated(ctx); err != nil || !required {
		return err
	}
	switch _, isIndex := format.ParseIndexKey(key); {
	case proof == store.Unsigned:
		return damaged(key, "it is not authenticated, so it was written without the key or by an earlier version")
	case proof == store.Forged:
		return damaged(key, "its authentication is wrong, so it was changed, or its archive has another directory than the Cluster and ID in its archive.json")
	case yieldsNoData(r, d):
		return nil
	case isIndex:
		return protocol.Failf(protocol.CauseWrongEncryptionKey, "%s is authenticated for %.200s, and encryptionKey has no such identity; "+
			"add it or, if you trust the store, the line %q", key, shortlist.Of(slices.Sorted(maps.Keys(e.Authentication.MACs))), store.AuthenticationOptional.Comment())
	}
	return damaged(key, "no identity in encryptionKey authenticates it")
}

// yieldsNoData reports whether a document describes only what the Repository's keys cannot open. An archive has such
// documents after its key was replaced. They are listed, and requireKey keeps their content from being read.
func yieldsNoData[D document](r *Repository, d *D) bool {
	switch d := any(d).(type) {
	case *format.Manifest:
		return !r.opens(d.Recipient)
	case *format.Logical:
		return !r.opens(d.Recipient)
	case *format.Chunk:
		return !r.opens(d.Recipient)
	case *format.Index:
		d.Unverified = true
		return !slices.ContainsFunc(d.AllSpans(), func(s format.Span) bool { return r.opens(s.Recipient) })
	case *format.Expired:
		return !r.hasKey()
	}
	return true
}

// requireKey must precede every use of the content that a document describes.
func (r *Repository) requireKey(what, recipient string) error {
	if r.opens(recipient) {
		return nil
	}
	return protocol.Failf(protocol.CauseWrongEncryptionKey,
		"%s is encrypted for %s, and encryptionKey has no such identity; add it below the current one", what, recipient)
}
