package protocol

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// PathGrant takes the pings of a replica, with PUT.
	PathGrant = "/v1/lease/grant"
	// HeaderGrant has a token in each response. A replica grants by returning it in the same header of its next ping.
	HeaderGrant = "Grant"
)

// GrantTerms are what the holder of the primary Lease promises with that version of it: its server is paused before
// Period has passed since the version was written, and since Needs of the Grantors last got a token that they returned.
//
// The zero value promises nothing, so the Lease must expire.
type GrantTerms struct {
	Period time.Duration `json:"period"`
	Needs  int           `json:"needs"`
	// Grantors has the names of instances, separated by commas. As text, it keeps the terms comparable.
	Grantors string `json:"grantors"`
}

// ParseGrantTerms is the inverse of String. It returns the zero value for any other text.
func ParseGrantTerms(text string) GrantTerms {
	var t GrantTerms
	var millis int64
	if _, err := fmt.Sscanf(text, "%dms %d of %s", &millis, &t.Needs, &t.Grantors); err != nil || millis <= 0 || t.Needs <= 0 {
		return GrantTerms{}
	}
	t.Period = time.Duration(millis) * time.Millisecond
	return t
}

// String returns the value of api.AnnotationLeaseGrant, such as "2000ms 1 of db-2,db-3". It is empty for no terms.
func (t GrantTerms) String() string {
	if !t.Apply() {
		return ""
	}
	return fmt.Sprintf("%dms %d of %s", t.Period.Milliseconds(), t.Needs, t.Grantors)
}

// Apply reports whether there are terms.
func (t GrantTerms) Apply() bool { return t.Needs > 0 }

// Names returns the grantors.
func (t GrantTerms) Names() []string {
	return strings.FieldsFunc(t.Grantors, func(r rune) bool { return r == ',' })
}

// And returns terms that keep both promises.
func (t GrantTerms) And(other GrantTerms) GrantTerms {
	switch {
	case !t.Apply():
		return other
	case !other.Apply(), t == other:
		return t
	}
	both := slices.DeleteFunc(t.Names(), func(name string) bool { return !slices.Contains(other.Names(), name) })
	return GrantTerms{Period: min(t.Period, other.Period), Needs: max(t.Needs, other.Needs), Grantors: strings.Join(both, ",")}
}
