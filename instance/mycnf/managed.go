package mycnf

import (
	"strings"

	"cnmsql.co/operator/instance/flavor"
)

// rule says why a user may not set an option.
type rule flavor.ManagedOption

// matches reports whether the rule is about an option of this name. An abbreviation counts when it is long enough to
// mean something and is no option in its own right.
func (r rule) matches(name string) bool {
	stem, family := strings.CutSuffix(r.Name, "*")
	if name == stem || family && strings.HasPrefix(name, stem) {
		return true
	}
	return len(name) >= shortestAbbreviation && strings.HasPrefix(stem, name) && !ownOption[name]
}

// allows reports whether the key is set to what the server has anyway. Behind skip_ the same value may mean the opposite.
func (r rule) allows(key, value string) bool {
	return r.Harmless != "" && modern(plainName(key)) == r.Name && lists(r.Harmless, value)
}

const shortestAbbreviation = 4

// ownOption holds the options of users whose names are the beginning of a managed one's.
var ownOption = map[string]bool{"innodb_doublewrite": true}

// ruleFor finds the rule about any of the ways to read the key.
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
