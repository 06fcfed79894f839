package store

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// expiryTimeout limits the retries against a server that does not implement lifecycle rules.
const expiryTimeout = 15 * time.Second

// Expiry returns a warning if a lifecycle rule can delete current objects under a prefix, or make them unreadable. It
// returns none if the rules cannot be read, because that permission is optional.
func Expiry(ctx context.Context, s Store, prefix string) string {
	const remedy = "so a recovery can find a backup or binary log missing. Remove the rule or limit it to other prefixes; " +
		"retentionPolicy deletes what is no longer needed"
	ctx, cancel := context.WithTimeout(ctx, expiryTimeout)
	defer cancel()
	if c, path := cloudOf(s); c != nil {
		bucket, err := c.settings(ctx)
		if err == nil && slices.ContainsFunc(bucket.Lifecycle.Rule, func(r gcsRule) bool { return r.removesCurrent(path + prefix) }) {
			return fmt.Sprintf("a lifecycle rule of %s deletes live objects, %s", c.name, remedy)
		}
	}
	var rules lifecycle
	bucket, path := bucketOf(s)
	if bucket == nil || bucket.setting(ctx, "lifecycle", &rules) != nil {
		return ""
	}
	for _, r := range rules.Rule {
		if r.removesCurrent(path + prefix) {
			return fmt.Sprintf("the lifecycle rule %.64q of %s expires or archives current objects, %s", r.ID, bucket.name, remedy)
		}
	}
	return ""
}

// removesCurrent reports whether the rule expires any current object under a prefix, or moves it to a class that cannot
// be read. Our objects have no tags.
func (r lifecycleRule) removesCurrent(prefix string) bool {
	expires := r.Expiration.Days > 0 || r.Expiration.Date != ""
	archives := slices.ContainsFunc(r.Transition, func(t struct{ StorageClass string }) bool {
		return t.StorageClass == "GLACIER" || t.StorageClass == "DEEP_ARCHIVE"
	})
	inPath := overlap(prefix, r.Prefix) && overlap(prefix, r.Filter.Prefix) && overlap(prefix, r.Filter.And.Prefix)
	tagged := r.Filter.tagged() || r.Filter.And.tagged()
	return r.Status == "Enabled" && (expires || archives) && inPath && !tagged
}

// removesCurrent reports whether the rule can delete a live object under a prefix. Our objects have no custom time.
func (r gcsRule) removesCurrent(prefix string) bool {
	c := r.Condition
	noncurrent := (c.IsLive != nil && !*c.IsLive) || c.DaysSinceNoncurrentTime != nil || c.NoncurrentTimeBefore != "" || c.NumNewerVersions > 0
	customTime := c.DaysSinceCustomTime != nil || c.CustomTimeBefore != ""
	inPath := len(c.MatchesPrefix) == 0 || slices.ContainsFunc(c.MatchesPrefix, func(p string) bool { return overlap(prefix, p) })
	return r.Action.Type == "Delete" && inPath && !noncurrent && !customTime
}

// overlap reports whether a key can have both prefixes.
func overlap(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }
