package grants

import (
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/grantsql"
)

// Set has the names of the privileges on each target, sorted and distinct.
type Set map[grantsql.Target][]string

// Add adds privileges. USAGE means none.
func (s Set) Add(on grantsql.Target, privileges ...string) {
	for _, p := range privileges {
		if i, found := slices.BinarySearch(s[on], p); !found && p != grantsql.Usage {
			s[on] = slices.Insert(s[on], i, p)
		}
	}
}

// Has reports whether the set names a privilege on exactly this target.
func (s Set) Has(on grantsql.Target, privilege string) bool { return slices.Contains(s[on], privilege) }

// Without returns the privileges that other does not name.
func (s Set) Without(other Set) Set {
	left := Set{}
	for on, privileges := range s {
		for _, p := range privileges {
			if !other.Has(on, p) {
				left.Add(on, p)
			}
		}
	}
	return left
}

// Targets returns the targets in a fixed order.
func (s Set) Targets() []grantsql.Target {
	return slices.SortedFunc(maps.Keys(s), func(a, b grantsql.Target) int { return strings.Compare(a.String(), b.String()) })
}
