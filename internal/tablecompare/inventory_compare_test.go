package tablecompare

import (
	"strings"
	"testing"
)

func TestPropertiesAreComparedByTheirFlags(t *testing.T) {
	for _, tc := range []struct {
		a, b, series string
		flags        PropertyFlags
		want         Verdict
	}{
		{"a", "A", "5.7", 0, Different},
		{"a", "", "5.7", Optional, Same},
		{"a", "b", "5.7", Optional, Different},
		{"a", "", "5.7", Minor, Warning},
		{"a", "", "8.0", Minor, Different},
		{"hash", "", "8.0", Secret, Different},
		{"CONCAT(`a`, 'x')", "concat(`a`,_utf8mb4'x')", "5.7", PropertyExpression, Same},
		{"'x'", "'X'", "5.7", PropertyExpression, Different},
		{"isnull(`a`)", "(`a` is null)", "5.7", PropertyExpression, Warning},
		{"isnull(`a`)", "(`b` is null)", "5.7", PropertyExpression, Different},
		{"isnull(`a`)", "(`a` is not null)", "5.7", PropertyExpression, Different},
		{"(`a` + 1) * 2", "`a` + 1 * 2", "8.0", PropertyExpression, Different},
	} {
		with := func(series, value string) Inventory {
			o := &Object{ObjectKey: ObjectKey{KindView, "v"}}
			o.Add("p", value, tc.flags)
			return Inventory{Series: series, Objects: []*Object{o}}
		}
		got := Finding{Verdict: Same}
		if findings := Compare(with(tc.series, tc.a), with("8.0", tc.b), Sides{Peers: true}).Findings; len(findings) > 0 {
			got = findings[0]
		}
		if got.Verdict != tc.want || strings.Contains(got.Detail, "hash") {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}

func TestATableIsEqualOnlyIfAllOfItWasCompared(t *testing.T) {
	healthy := func() Inventory {
		return Inventory{Objects: []*Object{
			{ObjectKey: ObjectKey{KindTable, "t"}, Table: "t", Rows: &Checksum{1, 1}},
			{ObjectKey: ObjectKey{KindIndex, "t.i"}, Table: "t", Rows: &Checksum{1, 1}},
			{ObjectKey: ObjectKey{KindColumn, "t.c"}, Table: "t"},
		}}
	}
	for name, tc := range map[string]struct {
		change   func(*Inventory)
		want     Outcome
		findings int
	}{
		"equal":               {func(*Inventory) {}, Equal, 0},
		"missing":             {func(i *Inventory) { i.Objects = nil }, OnlyOnSource, 0},
		"a missing column":    {func(i *Inventory) { i.Objects = i.Objects[:2] }, ColumnsDiffer, 0},
		"other rows":          {func(i *Inventory) { i.Objects[0].Rows.Sum++ }, RowsDiffer, 0},
		"other index entries": {func(i *Inventory) { i.Objects[1].Rows.Sum++ }, DefinitionDiffers, 1},
		"no rows were read":   {func(i *Inventory) { i.Objects[0].Rows = nil }, Unread, 0},
		"perhaps exchanged":   {func(i *Inventory) { i.Objects[0].Rows.Sum, i.Altered = 2, true }, Unread, 0},
	} {
		copied := healthy()
		tc.change(&copied)
		if got := Compare(healthy(), copied, Sides{}); got.Tables[0].Outcome != tc.want || len(got.Findings) != tc.findings {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
