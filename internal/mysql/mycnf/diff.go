package mycnf

import (
	"maps"
	"slices"
	"strings"
)

// Change is an option in which two rendered files differ.
type Change struct {
	// Names are what the server may understand by the option: its name in underscores, then that name without each
	// prefix in turn.
	Names []string
	// Value is the last one in the new file, without quotes but with its escapes. It is empty if Removed is set.
	Value   string
	Removed bool
	// Loose reports that a server which lacks the option ignores it in both files.
	Loose bool
	// Managed reports that the operator's part of the file differs.
	Managed bool
	// Modified reports a prefix that does more than set a value, such as maximum_.
	Modified bool
}

// Name is the option's name without the prefix loose_.
func (c Change) Name() string { return strings.TrimPrefix(c.Names[0], "loose_") }

// componentsOption stands for the list of components in a Change. The server has no such option.
const componentsOption = "components"

// occurrence is one line that sets an option.
type occurrence struct {
	setting
	managed bool
}

// Diff returns the options that differ between two rendered files, in order of their names. Comments, blanks, quotes,
// dashes and the order of different options do not count. Values are compared as text: 1G differs from 1024M.
func Diff(before, after string) []Change {
	was, is := occurrences(before), occurrences(after)
	all := maps.Clone(was)
	maps.Copy(all, is)
	var changes []Change
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if slices.Equal(was[name], is[name]) {
			continue
		}
		last := all[name][len(all[name])-1]
		c := Change{
			Names: readings(last.key), Removed: len(is[name]) == 0, Loose: true,
			Managed: !slices.Equal(onlyManaged(was[name]), onlyManaged(is[name])),
		}
		if !c.Removed {
			c.Value = last.value
		}
		for _, o := range slices.Concat(was[name], is[name]) {
			c.Loose = c.Loose && strings.HasPrefix(o.key, "loose_")
			c.Modified = c.Modified || slices.ContainsFunc(readings(o.key), func(name string) bool {
				return strings.HasPrefix(name, "maximum_") || strings.HasPrefix(name, "autoset_")
			})
		}
		changes = append(changes, c)
	}
	return changes
}

// Mentions reports whether a rendered file sets an option, in any spelling.
func Mentions(optionFile, option string) bool {
	return Sets(nil, map[string]string{"": optionFile}, identity(option))
}

// occurrences groups the lines of a rendered file by option.
func occurrences(optionFile string) map[string][]occurrence {
	_, managedPart := split(optionFile)
	all := map[string][]occurrence{}
	add := func(text string, managed bool) {
		for _, s := range settings(nil, map[string]string{"": text}) {
			s.key = plainName(s.key)
			all[identity(s.key)] = append(all[identity(s.key)], occurrence{s, managed})
		}
	}
	add(strings.TrimSuffix(optionFile, managedPart), false)
	add(managedPart, true)
	if _, list, found := strings.Cut(managedPart, componentsComment); found {
		list, _, _ = strings.Cut(list, "\n")
		all[componentsOption] = append(all[componentsOption], occurrence{setting{componentsOption, list}, true})
	}
	return all
}

func onlyManaged(list []occurrence) []occurrence {
	return slices.DeleteFunc(slices.Clone(list), func(o occurrence) bool { return !o.managed })
}
