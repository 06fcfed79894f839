package tablecompare

import (
	"cmp"
	"maps"
	"slices"
)

// Sides names two servers in findings.
type Sides struct {
	Source, Copy string
	// Peers is true for instances of one Cluster.
	Peers bool
}

// pair is an object on both servers. A server that lacks it has absent.
type pair struct{ source, copy *Object }

var absent = &Object{}

func (p pair) both() bool      { return p.source != absent && p.copy != absent }
func (p pair) leftOut() string { return cmp.Or(p.source.LeftOut, p.copy.LeftOut) }
func (p pair) unread() string  { return cmp.Or(p.source.Unread, p.copy.Unread) }
func (p pair) table() string   { return cmp.Or(p.source.Table, p.copy.Table) }

func (p pair) rowsDiffer() bool {
	return p.source.Rows != nil && p.copy.Rows != nil && *p.source.Rows != *p.copy.Rows
}

type comparer struct {
	Sides
	sameSeries, altered bool
	pairs               map[ObjectKey]pair
	tables              map[string]*Table
	findings            []Finding
	objects             int
}

// Compare returns a result without a position.
func Compare(source, copied Inventory, sides Sides) Result {
	c := comparer{
		Sides: sides, sameSeries: source.Series == copied.Series, altered: source.Altered || copied.Altered,
		pairs: map[ObjectKey]pair{}, tables: map[string]*Table{},
	}
	for _, o := range source.Objects {
		c.pairs[o.ObjectKey] = pair{o, absent}
	}
	for _, o := range copied.Objects {
		c.pairs[o.ObjectKey] = pair{cmp.Or(c.pairs[o.ObjectKey].source, absent), o}
	}
	c.hide(source.Hidden, sides.Source)
	c.hide(copied.Hidden, sides.Copy)
	keys := slices.SortedFunc(maps.Keys(c.pairs), func(a, b ObjectKey) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind)) })
	for _, key := range keys {
		if p := c.pairs[key]; key.Kind == KindTable && p.leftOut() == "" && !p.source.System && !p.copy.System {
			c.tables[key.Name] = c.compareRows(key.Name, p)
		}
	}
	for _, key := range keys {
		c.compareObject(key, c.pairs[key])
	}
	result := Result{Findings: c.findings, Objects: new(c.objects)}
	for _, name := range slices.Sorted(maps.Keys(c.tables)) {
		result.Tables = append(result.Tables, *c.tables[name])
	}
	return result
}

func (c *comparer) hide(hidden map[Kind]string, side string) {
	for _, kind := range slices.Sorted(maps.Keys(hidden)) {
		maps.DeleteFunc(c.pairs, func(key ObjectKey, _ pair) bool { return key.Kind == kind })
		c.report(ObjectKey{Kind: kind}, Warning, "none was compared, because the account on "+side+" lacks "+hidden[kind])
	}
}

// report ignores an empty detail.
func (c *comparer) report(key ObjectKey, verdict Verdict, detail string) {
	if detail != "" {
		c.findings = append(c.findings, Finding{Verdict: verdict, Kind: key.Kind, Name: key.Name, Detail: detail})
	}
}

func (c *comparer) compareRows(name string, p pair) *Table {
	none := &Checksum{}
	t := &Table{Name: name, Outcome: Equal, SourceRows: cmp.Or(p.source.Rows, none).Count, Rows: cmp.Or(p.copy.Rows, none).Count}
	switch engine := cmp.Or(p.source.OtherEngine(), p.copy.OtherEngine()); {
	case p.unread() != "":
		t.Outcome, t.Reason = Unread, p.unread()
	case p.copy == absent:
		t.Outcome = OnlyOnSource
	case p.source == absent:
		t.Outcome = OnlyInCluster
	case p.source.IsSequence() && p.copy.IsSequence():
		t.Outcome = Sequence
	case engine != "":
		t.Outcome, t.Engine = OtherEngine, engine
	case p.source.Rows == nil || p.copy.Rows == nil:
		t.Outcome, t.Reason = Unread, "its rows were not read"
	case p.rowsDiffer() && c.altered:
		t.Outcome, t.Reason = Unread, "its rows differ, but ALTER TABLE or RENAME TABLE ran meanwhile; compare again"
	case p.rowsDiffer():
		t.Outcome = RowsDiffer
	}
	return t
}

func (c *comparer) compareObject(key ObjectKey, p pair) {
	owner, owned := c.pairs[ObjectKey{KindTable, p.table()}]
	switch {
	case p.source.System || p.copy.System:
		if p.copy == absent {
			c.report(key, LeftOut, "only on "+c.Source+", in a schema of the server")
		}
	case p.leftOut() != "":
		c.report(key, LeftOut, p.leftOut())
	case owned && (!owner.both() || owner.leftOut() != "" || owner.unread() != ""): // reported once, for the table
	case p.unread() != "":
		c.report(key, Incomplete, p.unread())
	case p.copy == absent:
		c.differs(key, p, "only on "+c.Source)
	case p.source == absent:
		c.differs(key, p, "only on "+c.Copy)
	default:
		c.objects++
		differences, warnings := c.compareProperties(p)
		if differences == "" && key.Kind == KindIndex && p.rowsDiffer() && !owner.rowsDiffer() {
			differences = "it holds other generated values, so queries find other rows; they were probably computed with another time_zone or sql_mode"
		}
		if differences != "" {
			c.differs(key, p, differences)
		}
		c.report(key, Warning, warnings)
		c.report(key, Warning, cmp.Or(p.source.Doubt, p.copy.Doubt))
	}
}

// differs also sets the outcome of the object's table, which is all that an older plugin reads.
func (c *comparer) differs(key ObjectKey, p pair, detail string) {
	switch t := c.tables[p.table()]; {
	case t == nil:
	case key.Kind == KindColumn && t.Outcome != ColumnsDiffer:
		t.Outcome, t.Reason = ColumnsDiffer, ""
		t.SourceColumn, t.Column = describeColumn(p.source, p.copy), describeColumn(p.copy, p.source)
		return
	case t.Outcome.Verdict() == Same:
		t.Outcome = DefinitionDiffers
	}
	c.report(key, Different, detail)
}
