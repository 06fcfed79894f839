package tablecompare

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/text/shortlist"
)

// impliedCollation is what a copy from MySQL 5.7 adds to a stored program, to keep the meaning of utf8mb4.
const impliedCollation = " COLLATE utf8mb4_general_ci"

// compareProperties describes what differs.
func (c *comparer) compareProperties(p pair) (differences, warnings string) {
	if slices.Equal(p.source.Properties, p.copy.Properties) {
		return "", ""
	}
	byName := map[string][2]Property{}
	for side, o := range []*Object{p.source, p.copy} {
		for _, property := range o.Properties {
			both := byName[property.Name]
			both[side] = property
			byName[property.Name] = both
		}
	}
	var major, minor []string
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		a, b, flags := byName[name][0].Value, byName[name][1].Value, byName[name][0].Flags|byName[name][1].Flags
		text := fmt.Sprintf("%s is %s on %s, and %s on %s", name, excerpt(a, b), c.Source, excerpt(b, a), c.Copy)
		if flags&Secret != 0 {
			text = "the " + name + " differs"
		}
		switch {
		case equalValues(a, b, flags):
		case name == PropertyBody && !c.sameSeries && strings.ReplaceAll(a, impliedCollation, "") == strings.ReplaceAll(b, impliedCollation, ""):
		case flags&PropertyExpression != 0 && !c.sameSeries && slices.Equal(outline(a), outline(b)):
			minor = append(minor, "the two series print it differently, so check it yourself: "+text)
		case flags&Minor != 0 && (flags&Optional != 0 || !c.Peers || !c.sameSeries):
			minor = append(minor, text)
		default:
			major = append(major, text)
		}
	}
	const limit, rest = 4, "; and %d more"
	return shortlist.Join(major, limit, "; ", rest), shortlist.Join(minor, limit, "; ", rest)
}

func equalValues(a, b string, flags PropertyFlags) bool {
	return a == b || flags&Optional != 0 && (a == "" || b == "") || flags&PropertyExpression != 0 && slices.Equal(canonical(a), canonical(b))
}

// excerpt quotes a value. It shortens a long one to the part around its first difference from another.
func excerpt(value, other string) string {
	const before, length = 30, 100
	switch {
	case value == "":
		return "absent"
	case len(value) <= length:
		return fmt.Sprintf("%q", value)
	}
	at := 0
	for at < min(len(value), len(other)) && value[at] == other[at] {
		at++
	}
	start := max(at-before, 0)
	return fmt.Sprintf("...%q...", value[start:min(start+length, len(value))])
}

// describeColumn returns a column's name and type, and the properties in which it differs from another.
func describeColumn(o, other *Object) string {
	if o == absent {
		return ""
	}
	text := strings.TrimPrefix(o.Name, o.Table+".") + " " + o.Value(PropertyType)
	for _, p := range o.Properties {
		if theirs := other.Value(p.Name); other != absent && p.Name != PropertyType && !equalValues(p.Value, theirs, p.Flags) {
			text += " (" + p.Name + " " + excerpt(p.Value, theirs) + ")"
		}
	}
	return text
}
