// Package rehearsal has what the parties to the rehearsal of a server upgrade exchange.
//
// The primary's manager serves its [Definitions]. The operator or the plugin passes them in Secrets to a Pod with the
// new image, which creates them on a temporary server and ends with a [Result]. So that Pod needs no network and no
// credentials.
//
// The package is pure.
package rehearsal

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

const (
	// Path returns a stream of Messages for GET. The operator only.
	Path = "/v1/definitions"
	// Command is the argument with which the Pod runs the instance manager.
	Command = "rehearse"
	// Dir has Definitions.Data in the Pod, as files that are numbered from 0.
	Dir = "/etc/cnmsql/definitions"
)

// Definitions are a server's tables, views and stored programs, without rows or passwords.
type Definitions struct {
	Summary
	// Data is opaque outside the instance manager.
	Data []byte `json:"data"`
}

// Summary describes Definitions.
type Summary struct {
	// Digest changes with any definition. Shape does not change when a table is added that is like another one.
	Digest string `json:"digest"`
	Shape  string `json:"shape"`
	// Tables are those that cannot be opened before the upgrade.
	Tables protocol.TableCheck `json:"tables"`
}

// Finding is a fact about some objects.
type Finding struct {
	Objects      []string
	Fact, Remedy string
}

// Sentence names at most limit objects.
func (f Finding) Sentence(limit int) string {
	return strings.ToValidUTF8(fmt.Sprintf("%s: %s; %s.", shortlist.Join(f.Objects, limit, ", ", ", and %d more"), f.Fact, f.Remedy), "?")
}

// Result is the termination message of the Pod.
type Result struct {
	// Version is that of the temporary server.
	Version string `json:"version,omitempty"`
	// Error is why the rehearsal did not finish.
	Error string `json:"error,omitempty"`
	// Problems block the upgrade, and Warnings do not. Each is a sentence.
	Problems []string `json:"problems,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	// Shortened is set if the Pod's log has more.
	Shortened bool `json:"shortened,omitempty"`
}

// Holds reports whether the result, which is for the definitions then, also applies to those now. A pass depends only on
// the shape, or an application that keeps creating tables would never get one.
func (r Result) Holds(then, now Summary) bool {
	return then.Digest == now.Digest || len(r.Problems) == 0 && then.Shape == now.Shape
}

// Encode shortens the result to fit in a termination message. It keeps at least one of any problems.
func (r Result) Encode() ([]byte, error) {
	const most = 3000 // the containers of a Pod share 12 KiB
	r.Error, r.Problems = fmt.Sprintf("%.400s", r.Error), slices.Clone(r.Problems)
	for ; ; r.Shortened = true {
		raw, err := json.Marshal(r)
		switch {
		case err != nil || len(raw) <= most:
			return raw, err
		case len(r.Warnings) > 0:
			r.Warnings = r.Warnings[:len(r.Warnings)*3/4]
		case len(r.Problems) > 1:
			r.Problems = r.Problems[:len(r.Problems)*3/4]
		default:
			r.Problems[0] = strings.ToValidUTF8(r.Problems[0][:len(r.Problems[0])/2], "")
		}
	}
}

// State is that of a rehearsal's Pod.
type State struct {
	// Of describes the definitions that the Pod has.
	Of Summary
	// Result is nil until the Pod has ended.
	Result *Result
	// Trouble is why the Pod does not run, if that is known.
	Trouble string
	// Reading describes the reading of the definitions, while the rehearsal waits for one.
	Reading string
}
