package store

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

type gcsSettings struct {
	Versioning struct{ Enabled bool }
	Lifecycle  struct{ Rule []gcsRule }
}

// settings reads a GCS bucket's settings. They are empty for Azure, which shows them only to its management API.
func (c *cloud) settings(ctx context.Context) (bucket gcsSettings, err error) {
	g, ok := c.service.(*gcs)
	if !ok {
		return bucket, nil
	}
	q := gcsRequest{
		action: "reading the bucket's settings", method: http.MethodGet, path: g.bucketPath(),
		query: url.Values{"fields": {"kind,versioning,lifecycle"}},
	}
	err = c.do(ctx, func() error { return g.call(ctx, q, "storage#bucket", &bucket) })
	return bucket, err
}

// oldVersions is OldVersions for the keys under prefix.
func (c *cloud) oldVersions(ctx context.Context, prefix string) (string, error) {
	bucket, err := c.settings(ctx)
	if protocol.CauseOf(err) == protocol.CauseStoreUnreachable || ctx.Err() != nil {
		return "", err
	}
	// Without storage.buckets.get, the settings stay empty.
	if !bucket.Versioning.Enabled || slices.ContainsFunc(bucket.Lifecycle.Rule, func(r gcsRule) bool { return r.expiresVersions(prefix) }) {
		return "", nil
	}
	return fmt.Sprintf("%s is versioned and no lifecycle rule deletes its noncurrent versions. Retention frees no space without a "+
		"Delete rule that has daysSinceNoncurrentTime; never delete live objects", c.name), nil
}

type gcsRule struct {
	Action    struct{ Type string }
	Condition struct {
		IsLive                                                *bool
		DaysSinceNoncurrentTime, DaysSinceCustomTime          *int
		NumNewerVersions                                      int
		MatchesPrefix, MatchesSuffix, MatchesStorageClass     []string
		CreatedBefore, NoncurrentTimeBefore, CustomTimeBefore string
	}
}

// expiresVersions reports whether the rule removes every noncurrent version under a prefix.
func (r gcsRule) expiresVersions(prefix string) bool {
	c := r.Condition
	noncurrent := c.IsLive == nil && c.DaysSinceNoncurrentTime != nil || c.IsLive != nil && !*c.IsLive
	covers := len(c.MatchesPrefix) == 0 || slices.ContainsFunc(c.MatchesPrefix, func(p string) bool { return strings.HasPrefix(prefix, p) })
	return r.Action.Type == "Delete" && noncurrent && covers && c.NumNewerVersions == 0 &&
		len(c.MatchesSuffix)+len(c.MatchesStorageClass) == 0 && c.CreatedBefore+c.NoncurrentTimeBefore == ""
}
