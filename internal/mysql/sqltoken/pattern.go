package sqltoken

import (
	"regexp"
	"strings"
)

// Parts of a Pattern.
const (
	// AnyName matches a name in backticks.
	AnyName = "(?:`_*`)"
	// AnyString matches a string in single quotes.
	AnyString = `(?:'_*')`
)

// Pattern is a regular expression that cannot see into quotes and comments. To it, each byte between quotes is an
// underscore and each byte of a comment or dollar quote a #. It does see version comments.
// Its results have the original text.
type Pattern struct {
	expression *regexp.Regexp
	mode       Mode
}

// MustCompile returns a Pattern for the default Mode. It panics if the expression is invalid.
func MustCompile(expression string) Pattern {
	return Pattern{expression: regexp.MustCompile(expression)}
}

// In returns the Pattern for statements in another Mode.
func (p Pattern) In(m Mode) Pattern { return Pattern{p.expression, m} }

// Matches reports whether the statement has a match.
func (p Pattern) Matches(statement string) bool { return p.expression.MatchString(p.mask(statement)) }

// Find returns the first match followed by its groups, or nil.
func (p Pattern) Find(statement string) []string {
	return groups(statement, p.expression.FindStringSubmatchIndex(p.mask(statement)))
}

// FindAll returns all matches, each as Find does.
func (p Pattern) FindAll(statement string) (matches [][]string) {
	for _, at := range p.expression.FindAllStringSubmatchIndex(p.mask(statement), -1) {
		matches = append(matches, groups(statement, at))
	}
	return matches
}

// Replace replaces all matches. with gets each as Find returns it.
func (p Pattern) Replace(statement string, with func(match []string) string) string {
	var out strings.Builder
	done := 0
	for _, at := range p.expression.FindAllStringSubmatchIndex(p.mask(statement), -1) {
		out.WriteString(statement[done:at[0]])
		out.WriteString(with(groups(statement, at)))
		done = at[1]
	}
	return out.String() + statement[done:]
}

func (p Pattern) mask(statement string) string {
	masked := []byte(statement)
	for t := range p.mode.Tokens(statement) {
		switch {
		case t.Kind.IsQuoted():
			copy(masked[t.Start+1:], strings.Repeat("_", len(t.content())))
		case t.Kind.IsComment(), t.Kind == DollarQuoted:
			copy(masked[t.Start:], strings.Repeat("#", len(t.Text)))
		}
	}
	return string(masked)
}

// groups cuts out pairs of offsets. Those of a group that did not match are -1.
func groups(statement string, at []int) (texts []string) {
	for i := 0; i < len(at); i += 2 {
		texts = append(texts, statement[max(at[i], 0):max(at[i+1], 0)])
	}
	return texts
}
