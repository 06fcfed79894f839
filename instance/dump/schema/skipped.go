package schema

import (
	"fmt"
)

// Skipped is something on the source that the target does not have.
type Skipped struct {
	Kind SkippedKind
	// Name is the account, object or GRANT statement. It has no password or hash.
	Name   string
	Reason string
}

// SkippedKind is what was skipped.
type SkippedKind string

// The kinds.
const (
	SkippedObject   SkippedKind = "object"
	SkippedAccount  SkippedKind = "account"
	SkippedPassword SkippedKind = "password"
	SkippedGrant    SkippedKind = "grant"
	SkippedView     SkippedKind = "view"
	SkippedDefiner  SkippedKind = "definer"
	SkippedDetail   SkippedKind = "detail"
	SkippedJSONType SkippedKind = "JSON type"
)

// String returns one line for the user.
func (s Skipped) String() string { return fmt.Sprintf("%s (%s): %s", s.Name, s.Kind, s.Reason) }
