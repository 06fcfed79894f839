package mycnf

import (
	_ "embed"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// optionsText lists every option that MySQL 9.7 reports with the managed plugins loaded. A test generates it.
//
//go:embed options-9.7.txt
var optionsText string

// listed are the names in optionsText, as spellings returns them.
var listed = func() map[string]bool {
	all := map[string]bool{}
	for name := range strings.FieldsSeq(optionsText) {
		all[spellings(name)[0]] = true
	}
	return all
}()

// listedServer is the version that optionsText comes from.
var listedServer = flavor.Server{Version: flavor.Version{Major: 9, Minor: 7}}

// Stranger is an option that neither Target.Product nor an earlier version has.
type Stranger struct {
	// Key is as the user wrote it.
	Key string
	// Meant is an option with a similar name, or empty.
	Meant string
}

// maxUnknownOptions limits the number of warnings, and the work that a user can cause.
const maxUnknownOptions = 5

// Strangers returns the first few of the user's options, in parameters or additional files, that are probably
// misspelled. A server does not start with an unknown option, but another series or vendor may know it. Options with
// the prefix loose- and names that Check refuses are not reported.
func (t Target) Strangers(parameters, files map[string]string) []Stranger {
	var all []Stranger
	for _, s := range settings(parameters, files) {
		if len(all) < maxUnknownOptions && isKey(s.key) && len(s.key) <= maxKey && !t.Knows(s.key) {
			all = append(all, Stranger{s.key, t.catalog().nearest(s.key)})
		}
	}
	return all
}

func isKnown(key string) bool {
	name := plainName(key)
	return strings.HasPrefix(name, "loose_") || slices.ContainsFunc(append(spellings(key), name), func(name string) bool {
		_, former := listedServer.Lacks(name)
		return former || defaultCatalog.has(name)
	})
}

// nearest returns the listed name with the smallest edit distance, if that is small.
func (c catalog) nearest(key string) (found string) {
	name := plainName(key)
	if !c.exact {
		name = modern(name)
	}
	least := min(3, len(name)/3)
	for _, option := range slices.Sorted(maps.Keys(c.names)) {
		if d := distance(name, option); d < least {
			found, least = option, d
		}
	}
	return found
}

// distance returns the Levenshtein distance between a and b.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replaced := diagonal
			if a[i] != b[j] {
				replaced++
			}
			diagonal = row[j+1]
			row[j+1] = min(replaced, row[j]+1, diagonal+1)
		}
	}
	return row[len(b)]
}
