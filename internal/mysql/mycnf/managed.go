package mycnf

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// rule says why a user may not set an option.
type rule flavor.ManagedOption

// matches reports whether the rule covers an option of this name. An abbreviation counts if it is long enough to be
// meaningful and is not itself an option.
func (r rule) matches(name string) bool {
	stem, family := strings.CutSuffix(r.Name, "*")
	if name == stem || family && strings.HasPrefix(name, stem) {
		return true
	}
	return len(name) >= shortestAbbreviation && strings.HasPrefix(stem, name) && !ownOption[name]
}

// allows reports whether the key is set to the value that the server has anyway. With the prefix skip_, the same value
// may mean the opposite.
func (r rule) allows(key, value string) bool {
	return r.Harmless != "" && modern(plainName(key)) == r.Name && lists(r.Harmless, value)
}

const shortestAbbreviation = 4

// ownOption lists the user options whose names are a prefix of a managed option's name.
var ownOption = map[string]bool{"innodb_doublewrite": true}

// ruleFor returns the rule that covers any interpretation of the key.
func (t Target) ruleFor(key string) (rule, bool) {
	if t.tunesGroup(key) {
		return rule{}, false
	}
	rules := t.rules()
	for _, name := range spellings(key) {
		for _, r := range rules {
			if r.matches(name) {
				return r, true
			}
		}
	}
	return rule{}, false
}
