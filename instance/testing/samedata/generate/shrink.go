package generate

import "slices"

// Shrink returns a smaller case that still fails. It leaves out units, then columns, then statements, then settings.
func Shrink(c Case, fails func(Case) bool) Case {
	s := shrinker{c, fails}
	var units, parts []int
	for _, statement := range c.Statements {
		units = append(units, statement.unit)
	}
	s.remove(optional(units), withoutUnits)

	for _, statement := range s.Statements {
		for _, p := range statement.parts {
			parts = append(parts, p.number)
		}
	}
	s.remove(optional(parts), withoutParts)

	s.Statements, units = slices.Clone(s.Statements), nil
	for i := range s.Statements {
		if s.Statements[i].unit != 0 {
			s.Statements[i].unit, units = i+1, append(units, i+1)
		}
	}
	s.remove(units, withoutUnits)

	for _, simplify := range []func(*Case){
		func(c *Case) { c.Settings.TimeZone = Plain.TimeZone },
		func(c *Case) { c.Settings.SQLMode = Plain.SQLMode },
		func(c *Case) { c.Settings.Collation = Plain.Collation },
		func(c *Case) { c.Replace = false },
	} {
		next := s.Case
		if simplify(&next); (next.Settings != s.Settings || next.Replace != s.Replace) && fails(next) {
			s.Case = next
		}
	}
	return s.Case
}

type shrinker struct {
	Case
	fails func(Case) bool
}

// remove leaves out all the numbers, or else tries each half. The later half is first, because it may need the other.
func (s *shrinker) remove(numbers []int, without func([]Statement, []int) []Statement) {
	if len(numbers) == 0 {
		return
	}
	next := s.Case
	if next.Statements = without(slices.Clone(s.Statements), numbers); s.fails(next) {
		s.Case = next
	} else if half := len(numbers) / 2; half > 0 {
		s.remove(numbers[half:], without)
		s.remove(numbers[:half], without)
	}
}

// optional returns the distinct numbers other than 0.
func optional(numbers []int) []int {
	slices.Sort(numbers)
	return slices.DeleteFunc(slices.Compact(numbers), func(n int) bool { return n == 0 })
}

func withoutUnits(statements []Statement, units []int) []Statement {
	return slices.DeleteFunc(statements, func(s Statement) bool { return slices.Contains(units, s.unit) })
}

func withoutParts(statements []Statement, numbers []int) []Statement {
	for i, s := range statements {
		statements[i].parts = slices.DeleteFunc(slices.Clone(s.parts), func(p part) bool { return slices.Contains(numbers, p.number) })
	}
	return statements
}
