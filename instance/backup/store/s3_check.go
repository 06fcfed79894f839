package store

import (
	"context"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

// checkWrite sends an object with a wrong Content-MD5. A server authorizes the request first and then rejects the
// content, so nothing is left behind, not even in a versioned or locked bucket.
func (s *s3) checkWrite(ctx context.Context, key string) error {
	q := s3Request{method: http.MethodPut, key: key, header: s.putHeader([]byte("expected"), PutOptions{Bulk: true}), data: []byte("sent")}
	stored := false
	err := s.retry(ctx, func() error {
		resp, err := s.attempt(ctx, q)
		if stored = err == nil; stored {
			drain(resp)
		}
		if refusalOf(err).wrongDigest() {
			return nil
		}
		return err
	})
	if stored {
		_ = s.Delete(ctx, key) // This server ignores the digest. Writes work, whether or not the object stays.
	}
	if refusalOf(err).status == http.StatusBadRequest {
		return checkRealWrite(ctx, s, key)
	}
	return err
}

// OldVersions returns a warning if the store is a bucket that keeps deleted and overwritten objects under a prefix
// forever, so that retention frees nothing. It returns none if the bucket does not reveal its versioning.
func OldVersions(ctx context.Context, s Store, prefix string) (string, error) {
	if c, path := cloudOf(s); c != nil {
		return c.oldVersions(ctx, path+prefix)
	}
	bucket, path := bucketOf(s)
	if bucket == nil {
		return "", nil
	}
	versioned, err := bucket.versioned(ctx, path+prefix)
	if err != nil || !versioned {
		return "", err
	}
	rules := &lifecycle{}
	finding := "no lifecycle rule expires its noncurrent versions"
	switch err := bucket.setting(ctx, "lifecycle", rules); {
	case protocol.CauseOf(err) == protocol.CauseStoreUnreachable, ctx.Err() != nil:
		return "", err
	case err != nil && refusalOf(err).code != "NoSuchLifecycleConfiguration":
		finding = "its lifecycle rules cannot be read (s3:GetLifecycleConfiguration)"
	case slices.ContainsFunc(rules.Rule, func(r lifecycleRule) bool { return r.expiresVersions(path + prefix) }):
		return "", nil
	}
	return fmt.Sprintf("%s is versioned and %s. Retention frees no space without a rule that has NoncurrentVersionExpiration and "+
		"ExpiredObjectDeleteMarker for the prefix %q; never expire current versions", bucket.name, finding, path), nil
}

// versioned falls back on the version ID of an object if the bucket's setting cannot be read. That is the second
// choice, because some servers without versioning send one too.
func (s *s3) versioned(ctx context.Context, prefix string) (bool, error) {
	var setting struct {
		XMLName xml.Name `xml:"VersioningConfiguration"`
		Status  string
	}
	err := s.setting(ctx, "versioning", &setting)
	switch {
	case err == nil:
		return setting.Status == "Enabled", nil
	case protocol.CauseOf(err) == protocol.CauseStoreUnreachable:
		return false, err
	case !refusalOf(err).forbidden():
		return false, ctx.Err()
	}
	for o, err := range s.List(ctx, prefix, Shallow) {
		if err != nil {
			return false, err
		}
		if !strings.HasSuffix(o.Key, "/") {
			return s.hasVersion(ctx, o.Key)
		}
	}
	return false, nil
}

func (s *s3) hasVersion(ctx context.Context, key string) (bool, error) {
	resp, err := s.request(ctx, s3Request{method: http.MethodHead, key: key})
	if err != nil {
		return false, err
	}
	drain(resp)
	id := resp.Header.Get("X-Amz-Version-Id")
	return id != "" && id != "null", nil
}

// setting reads a subresource of the bucket.
func (s *s3) setting(ctx context.Context, name string, into any) error {
	text, err := s.fetch(ctx, url.Values{name: {""}})
	if err != nil {
		return err
	}
	return xml.Unmarshal(text, into)
}

type lifecycle struct {
	XMLName xml.Name `xml:"LifecycleConfiguration"`
	Rule    []lifecycleRule
}

type lifecycleRule struct {
	ID, Status, Prefix string
	Filter             struct {
		lifecycleFilter
		And lifecycleFilter
	}
	NoncurrentVersionExpiration struct{ NoncurrentDays, NewerNoncurrentVersions int }
	Expiration                  struct {
		Days int
		Date string
	}
	Transition []struct{ StorageClass string }
}

type lifecycleFilter struct {
	Prefix                                    string
	Tag                                       []struct{ Key string }
	ObjectSizeGreaterThan, ObjectSizeLessThan int64
}

func (f lifecycleFilter) tagged() bool {
	return slices.ContainsFunc(f.Tag, func(t struct{ Key string }) bool { return t.Key != "" })
}

func (f lifecycleFilter) covers(prefix string) bool {
	return strings.HasPrefix(prefix, f.Prefix) && !f.tagged() && f.ObjectSizeGreaterThan <= 0 && f.ObjectSizeLessThan <= 0
}

// expiresVersions reports whether the rule removes every noncurrent version under a prefix. A rule that keeps the
// newest ones does not: a deleted chunk has only one.
func (r lifecycleRule) expiresVersions(prefix string) bool {
	e := r.NoncurrentVersionExpiration
	return r.Status == "Enabled" && e.NoncurrentDays > 0 && e.NewerNoncurrentVersions == 0 &&
		strings.HasPrefix(prefix, r.Prefix) && r.Filter.covers(prefix) && r.Filter.And.covers(prefix)
}
