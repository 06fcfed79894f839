package mycnf

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/text/savedtext"
)

// blanks are what the server trims from a line.
const blanks = " \t\r\v\f"

// CheckFile returns the problems of an additional option file, line by line: settings that Check refuses, and lines
// that no server can parse. Sections for other programs are not checked. Includes are refused, because their content
// cannot be checked.
func (t Target) CheckFile(name, content string) []Problem {
	var problems []Problem
	r := reader{Target: t, server: true}
	for i, text := range strings.Split(content, "\n") {
		if p, bad := r.refuses(text); bad {
			p.Key = fmt.Sprintf("%s:%d%s", strings.ToValidUTF8(fmt.Sprintf("%.80s", name), "?"), i+1, p.Key)
			problems = append(problems, p)
		}
	}
	return problems
}

// Sets reports whether the user sets a server option in any spelling, as a parameter or in an additional file.
func Sets(parameters, files map[string]string, option string) bool {
	return slices.ContainsFunc(settings(parameters, files), func(s setting) bool { return identity(s.key) == option })
}

// FlushesEveryEvent reports whether a semi-sync replica is to flush its relay log before it acknowledges. The user's
// sync_relay_log wins over byDefault.
func FlushesEveryEvent(parameters, files map[string]string, byDefault bool) bool {
	key, value := lookup(settings(parameters, files), "sync_relay_log")
	if key == "" {
		return byDefault
	}
	n, ok := Scalar(value)
	return ok && n == 1
}

// settings returns the user's server options as written: the parameters, then those in additional files. If an option
// repeats, the last one wins.
func settings(parameters, files map[string]string) []setting {
	var all []setting
	for _, key := range slices.Sorted(maps.Keys(parameters)) {
		all = append(all, setting{key, parameters[key]})
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		server := true
		for text := range strings.SplitSeq(files[name], "\n") {
			if text = strings.Trim(text, blanks); strings.HasPrefix(text, "[") {
				section, _ := sectionName(text)
				server = isServerSection(section)
				continue
			}
			key, value, _ := strings.Cut(withoutComment(text), "=")
			if key = strings.Trim(key, blanks); server && key != "" && key[0] != ';' {
				all = append(all, setting{key, unquote(strings.Trim(value, blanks))})
			}
		}
	}
	return all
}

// fitFile returns an option file without the lines that CheckFile refuses.
func (t Target) fitFile(content string) string {
	r := reader{Target: t, server: true}
	return strings.Join(slices.DeleteFunc(strings.Split(content, "\n"), func(text string) bool {
		_, bad := r.refuses(text)
		return bad
	}), "\n")
}

// reader parses an option file as the server does.
type reader struct {
	Target
	// server is true in a section that the server reads, and before the first section.
	server bool
	// unchecked: this flavor reads the section, but settings does not, so other checks would miss its options.
	unchecked bool
}

// refuses returns the problem of the next line. Its key is a colon and the option's name, or empty.
func (r *reader) refuses(text string) (Problem, bool) {
	text = strings.Trim(text, blanks)
	switch {
	case r.server && savedtext.Marked(text):
		return Problem{"", "the line begins with a byte order mark", "save the file as UTF-8 without one"}, true
	case badText(strings.ReplaceAll(text, "\t", " ")) || len(text) > maxLine:
		return Problem{"", "the line is too long, or contains a control character or invalid UTF-8", "rewrite it"}, true
	case text == "" || text[0] == '#' || text[0] == ';':
	case text[0] == '!':
		return Problem{"", "include directives are not supported", "write the settings into this file"}, true
	case text[0] == '[':
		section, closed := sectionName(text)
		r.unchecked = !isServerSection(section) && readsSection(r.Server.Dialect(), section)
		if r.server = !closed || isServerSection(section); !closed {
			return Problem{"", "the section has no closing bracket", "write [mysqld]"}, true
		}
	case r.unchecked && !r.server:
		return Problem{"", "the operator accepts server options only in [mysqld] and [server]", "rename the section to [mysqld]"}, true
	case r.server:
		key, value, _ := strings.Cut(withoutComment(text), "=")
		p, bad := r.checkOption(strings.Trim(key, blanks), unquote(strings.Trim(value, blanks)))
		p.Key = ": " + p.Key
		return p, bad
	}
	return Problem{}, false
}

func sectionName(text string) (name string, closed bool) {
	name, _, closed = strings.Cut(text[1:], "]")
	return strings.ToLower(strings.TrimSpace(name)), closed
}

// isServerSection reports whether users may set server options in a section.
func isServerSection(name string) bool { return readsSection(flavor.Default(), name) }

func readsSection(d *flavor.Dialect, name string) bool {
	return slices.ContainsFunc(d.Options.Sections, func(section string) bool {
		stem, family := strings.CutSuffix(section, "*")
		return name == stem || family && strings.HasPrefix(name, stem)
	})
}

// withoutComment cuts a line at the first # outside quotes. An unclosed quote keeps the rest of the line.
func withoutComment(text string) string {
	var quote byte
	escaped := false
	for i := range len(text) {
		c := text[i]
		switch {
		case escaped:
			escaped = false
		case quote != 0 && c == '\\':
			escaped = true
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '\'' || c == '"'):
			quote = c
		case quote == 0 && c == '#':
			return text[:i]
		}
	}
	return text
}

// unquote removes a pair of quotes around a value. It leaves escapes alone, because no checked value has any.
func unquote(value string) string {
	if n := len(value); n >= 2 && value[0] == value[n-1] && (value[0] == '\'' || value[0] == '"') {
		return value[1 : n-1]
	}
	return value
}
