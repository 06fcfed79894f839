package requests

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The code in oneshot*.go numbers the requests that discard data, so that a manifest that is applied again does not repeat one.
//
// The annotations reinit and accept-loss name an instance as "<instance>" or "<instance>@<number>". The first form is
// number 1. The operator follows only a number above the last one that status.followedRequests has for the same subject.
// The exception is the first form when a command has set it, as the managed fields show: that is always a new request.

// OneShot is one request for an instance.
type OneShot struct {
	Instance string
	// number is 0 if it is malformed.
	number int64
	// numbered is false for the form without "@".
	numbered bool
	// loss is the rest of an accept-loss request, from its "=".
	loss string
}

func parse(text string) OneShot {
	name, suffix, numbered := strings.Cut(strings.TrimSpace(text), "@")
	r := OneShot{Instance: name, numbered: numbered}
	if !numbered {
		r.number = 1
	} else if n, err := strconv.ParseUint(suffix, 10, 53); err == nil {
		r.number = int64(n) // #nosec G115 -- 53 bits
	}
	return r
}

// Loss parses a value of the accept-loss annotation.
func Loss(annotation string) OneShot {
	instance, set, _ := strings.Cut(annotation, "=")
	r := parse(instance)
	r.loss = "=" + set
	return r
}

// Reinit returns the request for an instance that has the highest number in the Cluster's reinit annotation.
func Reinit(c *api.Cluster, instance string) OneShot {
	latest := OneShot{Instance: instance}
	for _, entry := range api.ParseFencing(c.Annotations[api.AnnotationReinit]) {
		if r := parse(entry); r.Instance == instance && r.number > latest.number {
			latest = r
		}
	}
	return latest
}

// WithoutReinit returns the Cluster's reinit annotation without the requests for some instances.
func WithoutReinit(c *api.Cluster, instances ...string) string {
	return api.FormatReinit(slices.DeleteFunc(api.ParseFencing(c.Annotations[api.AnnotationReinit]), func(entry string) bool {
		return slices.Contains(instances, parse(entry).Instance)
	}))
}

// WithReinit returns the Cluster's reinit annotation with an open request for each of the instances. It drops
// the requests that would be refused, which would otherwise count as set by the caller's command.
func WithReinit(c *api.Cluster, instances ...string) string {
	var added []string
	for _, name := range instances {
		added = append(added, Reinit(c, name).Renewed(&c.Status))
	}
	kept := slices.DeleteFunc(api.ParseFencing(WithoutReinit(c, instances...)), func(entry string) bool { return parse(entry).Refusal(c) != "" })
	return api.FormatReinit(api.JoinFencing(kept, added))
}

// subject is the key in status.followedRequests. Another loss is another subject.
func (r OneShot) subject() string {
	if r.loss == "" {
		return r.Instance
	}
	sum := sha256.Sum256([]byte(r.loss))
	return fmt.Sprintf("%s=%x", r.Instance, sum[:6])
}

// Renewed returns the text of the request with a number that has not been followed.
func (r OneShot) Renewed(s *api.ClusterStatus) string {
	if n := max(r.number, s.FollowedRequests[r.subject()]+1); n > 1 {
		return fmt.Sprintf("%s@%d%s", r.Instance, n, r.loss)
	}
	return r.Instance + r.loss
}

// Followed reports whether a request with this number or a higher one was followed.
func (r OneShot) Followed(s *api.ClusterStatus) bool {
	return r.number > 0 && r.number <= s.FollowedRequests[r.subject()]
}

// Refusal returns why the request must not be followed, or "".
func (r OneShot) Refusal(c *api.Cluster) string {
	s, annotation := &c.Status, api.AnnotationReinit
	if r.loss != "" {
		annotation = api.AnnotationAcceptLoss
	}
	switch {
	case r.number == 0:
		return "@ must be followed by a positive number; use " + r.Renewed(s)
	case r.Followed(s) && (r.numbered || !setByCommand(c, annotation)):
		return "this request was already followed; remove the annotation from your manifest, or repeat the request as " + r.Renewed(s)
	}
	return ""
}

// Record marks the request as followed, and forgets the instances that have left the Cluster.
func (r OneShot) Record(s *api.ClusterStatus) {
	next := map[string]int64{}
	maps.Copy(next, s.FollowedRequests)
	maps.DeleteFunc(next, func(subject string, _ int64) bool {
		instance, _, _ := strings.Cut(subject, "=")
		return !slices.Contains(s.InstanceNames, instance)
	})
	next[r.subject()] = max(r.number, next[r.subject()])
	s.FollowedRequests = next
}
