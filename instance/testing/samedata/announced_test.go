package samedata

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/samedata/judge"
	"cnmsql.co/operator/internal/rehearsal"
)

// seriesChanges are the ways in which a newer series may answer differently. One applies only if the user's warning has its
// words, and its sign is in the question or its answers.
var seriesChanges = []struct {
	words string
	sign  *regexp.Regexp
	// inTable also looks in the statements on the question's table, since a count or an error does not show its cause.
	inTable bool
}{
	{"quotients", regexp.MustCompile(` / \d`), true},
	{"zero dates and the year 0", regexp.MustCompile(`'0000-|'\d{4}(-\d\d)?-00|'0001-01-01`), true},
	{"an invalid date", regexp.MustCompile(`'\d{4}((-\d\d)?-00|-02-3)`), true},
	{"SRID 4326", regexp.MustCompile(`\b4326\)`), true},
	{"a whole JSON double", regexp.MustCompile(`\d\.0[,\]}']`), false},
	{"ROW_COUNT() of -1", regexp.MustCompile(`(?s)INSERT IGNORE .*\n'-1' `), false},
	{"utf8 as utf8mb3", regexp.MustCompile(`utf8mb3`), false},
	{"another collation", regexp.MustCompile(`utf8mb4_0900_ai_ci`), false},
}

var qualifiedName = regexp.MustCompile("`(?:[^`]|``)+`\\.`(?:[^`]|``)+`")

// announces reports whether a warning names a change that can cause a difference in the case with these statements.
func announces(warning string, d judge.Difference, statements []string) bool {
	shown, table := strings.Join(slices.Concat([]string{d.Text}, d.Source, d.Target), "\n"), qualifiedName.FindString(d.Text)
	for _, c := range seriesChanges {
		onTable := func(s string) bool { return table != "" && strings.Contains(s, table) && c.sign.MatchString(s) }
		if strings.Contains(warning, c.words) && (c.sign.MatchString(shown) || c.inTable && slices.ContainsFunc(statements, onTable)) {
			return true
		}
	}
	return false
}

func TestAWarningExcusesOnlyTheChangesThatItNames(t *testing.T) {
	to80, to97 := rehearsal.ChangedAnswersOf("5.7.44", "8.0.42"), rehearsal.ChangedAnswersOf("8.0.42", "9.7.0")
	statements := []string{"CREATE TABLE `d`.`thirds` (n int, KEY ((n / 3)))", "CREATE TABLE `d`.`t` (v text)"}
	for name, tc := range map[string]struct {
		warning, table, source, target string
		want                           bool
	}{
		"the year 0":                 {to97, "`d`.`t`", "'0000-00-00'", "'0000-12-31'", true},
		"no warning":                 {"", "`d`.`t`", "'0000-00-00'", "'0000-12-31'", false},
		"a quotient":                 {to97, "`d`.`thirds`", "'1'", "'0'", true},
		"another table's quotient":   {to97, "`d`.`t`", "'1'", "'0'", false},
		"a JSON double":              {to80, "`d`.`t`", "'[1]'", "'[1.0]'", true},
		"a change of another series": {to97, "`d`.`t`", "'[1]'", "'[1.0]'", false},
		"an unknown change":          {to80, "`d`.`t`", "'a'", "'b'", false},
	} {
		d := judge.Difference{Question: judge.Question{Aspect: judge.Read, Text: tc.table}, Source: []string{tc.source}, Target: []string{tc.target}}
		if got := announces(tc.warning, d, statements); got != tc.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
