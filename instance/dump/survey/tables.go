package survey

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/replicacluster/hosted"
	"cnmsql.co/operator/internal/tablecompare"
)

const ownedByOperator = "it belongs to the operator"

// table adds what is needed to read the rows.
type table struct {
	*tablecompare.Object
	schema, name string
	// estimate is a number of rows.
	estimate int64
	columns  []column
	indexes  map[string]*index
}

type column struct {
	name, dataType string
	position       int
	// period is set for the row start and end of a system-versioned table.
	virtual, period bool
}

type index struct {
	*tablecompare.Object
	// columns are those that it holds in full.
	columns []string
	// expressions are the parts of a functional index, by position.
	expressions map[string]string
}

func (t *table) inSnapshot() bool {
	return t.Value(tablecompare.PropertyEngine) == "InnoDB" && !t.IsSequence()
}

var tableListings = []listing{
	{view: "SCHEMATA", columns: "SCHEMA_NAME DEFAULT_COLLATION_NAME", visit: (*catalog).addDatabase},
	{
		view: "TABLES", columns: "TABLE_SCHEMA TABLE_NAME TABLE_TYPE ENGINE TABLE_COLLATION TABLE_COMMENT TABLE_ROWS",
		condition: "TABLE_TYPE NOT IN ('VIEW', 'TEMPORARY')", system: true, visit: (*catalog).addTable,
	},
	{view: "VIEWS", columns: "TABLE_SCHEMA TABLE_NAME VIEW_DEFINITION CHECK_OPTION DEFINER SECURITY_TYPE COLLATION_CONNECTION", system: true, visit: (*catalog).addView},
	{
		view: "COLUMNS", visit: (*catalog).addColumn,
		columns: "TABLE_SCHEMA TABLE_NAME COLUMN_NAME ORDINAL_POSITION DATA_TYPE COLUMN_TYPE IS_NULLABLE COLUMN_DEFAULT COLLATION_NAME EXTRA " +
			"GENERATION_EXPRESSION SRS_ID COLUMN_COMMENT",
	},
	{
		view: "STATISTICS", visit: (*catalog).addIndexPart,
		columns: "TABLE_SCHEMA TABLE_NAME INDEX_NAME SEQ_IN_INDEX COLUMN_NAME EXPRESSION SUB_PART COLLATION NON_UNIQUE INDEX_TYPE IS_VISIBLE IGNORED",
	},
	{
		view: "KEY_COLUMN_USAGE", condition: "REFERENCED_TABLE_NAME IS NOT NULL", visit: (*catalog).addForeignKeyPart,
		columns: "TABLE_SCHEMA TABLE_NAME CONSTRAINT_NAME ORDINAL_POSITION COLUMN_NAME REFERENCED_TABLE_SCHEMA REFERENCED_TABLE_NAME REFERENCED_COLUMN_NAME",
	},
	{view: "REFERENTIAL_CONSTRAINTS", columns: "CONSTRAINT_SCHEMA TABLE_NAME CONSTRAINT_NAME UPDATE_RULE DELETE_RULE", visit: (*catalog).addForeignKeyRules},
	{view: "CHECK_CONSTRAINTS", columns: "CONSTRAINT_SCHEMA TABLE_NAME CONSTRAINT_NAME CHECK_CLAUSE LEVEL", optional: true, visit: (*catalog).addCheck},
	{view: "TABLE_CONSTRAINTS", columns: "TABLE_SCHEMA TABLE_NAME CONSTRAINT_NAME ENFORCED", condition: "CONSTRAINT_TYPE = 'CHECK'", visit: (*catalog).addEnforcement},
	{
		view: "PARTITIONS", condition: "PARTITION_NAME IS NOT NULL", visit: (*catalog).addPartition,
		columns: "TABLE_SCHEMA TABLE_NAME PARTITION_NAME SUBPARTITION_NAME PARTITION_ORDINAL_POSITION PARTITION_METHOD SUBPARTITION_METHOD " +
			"PARTITION_EXPRESSION SUBPARTITION_EXPRESSION PARTITION_DESCRIPTION",
	},
}

func (r row) table() string {
	return qualified(cmp.Or(r["TABLE_SCHEMA"], r["CONSTRAINT_SCHEMA"]), r["TABLE_NAME"])
}

// part returns an object of the row's table.
func (c *catalog) part(kind tablecompare.Kind, r row, name string) *tablecompare.Object {
	owner := r.table()
	o := c.object(kind, owner+"."+qualified(name))
	o.Table = o.Name[:len(owner)]
	return o
}

func (c *catalog) addDatabase(r row) {
	name := r["SCHEMA_NAME"]
	o := c.object(tablecompare.KindDatabase, qualified(name))
	o.Add("collation", collation(r["DEFAULT_COLLATION_NAME"]), 0)
	if reserved.OperatorSchemas().Contains(name) {
		o.LeftOut = "the operator creates it; your own objects in it are compared"
	} else {
		c.databases = append(c.databases, name)
	}
}

func (c *catalog) addTable(r row) {
	t := &table{schema: r["TABLE_SCHEMA"], name: r["TABLE_NAME"], indexes: map[string]*index{}}
	if t.schema == hosted.Schema {
		if hosted.AddedTable(t.schema, t.name) {
			c.object(tablecompare.KindTable, r.table()).LeftOut = "it was added to the server's schema mysql"
		}
		return
	}
	t.Object = c.object(tablecompare.KindTable, r.table())
	t.Table, c.tables[t.Name] = t.Name, t
	t.estimate, _ = strconv.ParseInt(r["TABLE_ROWS"], 10, 64)
	t.Add(tablecompare.PropertyType, unless(r["TABLE_TYPE"], "BASE TABLE"), 0)
	t.Add(tablecompare.PropertyEngine, r["ENGINE"], 0)
	switch {
	case r["ENGINE"] == "":
		t.Unread = "the server cannot open it: " + r["TABLE_COMMENT"]
	case t.IsSequence():
		c.askForSequence(t)
		return
	case r["TABLE_TYPE"] == "SYSTEM VERSIONED":
		t.Doubt = "its history is not compared"
	}
	t.Add("collation", collation(r["TABLE_COLLATION"]), 0)
	t.Add("comment", narrow(r["TABLE_COMMENT"]), tablecompare.Minor)
}

func (c *catalog) addColumn(r row) {
	if view := c.objects[tablecompare.ObjectKey{Kind: tablecompare.KindView, Name: r.table()}]; view != nil {
		view.Add("column "+r["ORDINAL_POSITION"], r["COLUMN_NAME"], tablecompare.Optional) // an invalid view may show none
	}
	t := c.tables[r.table()]
	if t == nil || t.IsSequence() {
		return
	}
	extra, generated := strings.ToLower(r["EXTRA"]), r["GENERATION_EXPRESSION"]
	col := column{
		name: r["COLUMN_NAME"], dataType: r["DATA_TYPE"],
		virtual: strings.Contains(extra, "virtual"), period: generated == "ROW START" || generated == "ROW END",
	}
	col.position, _ = strconv.Atoi(r["ORDINAL_POSITION"])
	t.columns = append(t.columns, col)
	o := c.part(tablecompare.KindColumn, r, col.name)
	o.Add(tablecompare.PropertyType, dataType(r["COLUMN_TYPE"]), 0)
	o.Add("position", r["ORDINAL_POSITION"], 0)
	o.Add("nullable", unless(r["IS_NULLABLE"], "YES"), 0)
	o.Add("collation", collation(r["COLLATION_NAME"]), 0)
	o.Add("attributes", strings.TrimSpace(strings.TrimPrefix(extra, "default_generated")), 0)
	o.Add("SRID", r["SRS_ID"], 0)
	o.Add("comment", narrow(r["COLUMN_COMMENT"]), tablecompare.Minor)
	o.Add("expression", c.tableExpression(generated), tablecompare.PropertyExpression)
	c.addDefault(o, col, r)
	if (col.dataType == "enum" || col.dataType == "set") && mayBeLossy(r["COLUMN_TYPE"]) {
		c.askForLabels(o, col, r["COLUMN_TYPE"])
	}
}

func (c *catalog) tableExpression(shown string) string { return narrow(c.expression(shown)) }

func (c *catalog) addDefault(o *tablecompare.Object, col column, r row) {
	shown, has := r["COLUMN_DEFAULT"]
	computed := strings.HasPrefix(r["EXTRA"], "DEFAULT_GENERATED") || strings.Contains(col.dataType, "time") && strings.HasPrefix(shown, "CURRENT_TIMESTAMP")
	if c.Dialect.IsMariaDB() {
		has, computed = has && shown != "NULL", !literal.Matches(shown)
	}
	switch {
	case !has:
	case computed:
		o.Add("default", c.tableExpression(shown), tablecompare.PropertyExpression)
	case strings.HasSuffix(col.dataType, "text") || strings.HasSuffix(col.dataType, "blob"): // MariaDB keeps these as expressions
		o.Add("default", narrow(shown), tablecompare.PropertyExpression)
	case mayBeLossy(shown), r["COLLATION_NAME"] == "binary", slices.Contains([]string{"float", "timestamp", "binary", "varbinary"}, col.dataType):
		c.askForDefault(o, col)
	default:
		o.Add("default", cmp.Or(text(shown), "(empty)"), 0)
	}
}

func (c *catalog) addIndexPart(r row) {
	t, name, position := c.tables[r.table()], r["INDEX_NAME"], r["SEQ_IN_INDEX"]
	if t == nil {
		return
	}
	i := t.indexes[name]
	if i == nil {
		i = &index{Object: c.part(tablecompare.KindIndex, r, name)}
		t.indexes[name] = i
		i.Add(tablecompare.PropertyType, unless(r["INDEX_TYPE"], "BTREE"), 0)
		if r["NON_UNIQUE"] == "0" {
			i.Add("unique", "YES", 0)
		}
		if r["IS_VISIBLE"] == "NO" || r["IGNORED"] == "YES" {
			i.Add(invisible, "YES", 0)
		}
	}
	i.Add("column "+position, r["COLUMN_NAME"], 0)
	i.Add("expression "+position, c.tableExpression(r["EXPRESSION"]), tablecompare.PropertyExpression)
	i.Add("order "+position, unless(r["COLLATION"], "A"), 0)
	switch {
	case r["EXPRESSION"] != "":
		if i.expressions == nil {
			i.expressions = map[string]string{}
		}
		i.expressions[position] = c.expression(r["EXPRESSION"])
	case r["SUB_PART"] == "":
		i.columns = append(i.columns, r["COLUMN_NAME"])
	case r["INDEX_TYPE"] != "SPATIAL":
		i.Add("length "+position, r["SUB_PART"], 0)
	}
}

func (c *catalog) addForeignKeyPart(r row) {
	// Older servers keep the case in which a column was written.
	parent := qualified(r["REFERENCED_TABLE_SCHEMA"], r["REFERENCED_TABLE_NAME"], strings.ToLower(r["REFERENCED_COLUMN_NAME"]))
	c.part(tablecompare.KindForeignKey, r, r["CONSTRAINT_NAME"]).Add("column "+r["ORDINAL_POSITION"], qualified(strings.ToLower(r["COLUMN_NAME"]))+" to "+parent, 0)
}

func (c *catalog) addForeignKeyRules(r row) {
	o := c.part(tablecompare.KindForeignKey, r, r["CONSTRAINT_NAME"])
	o.Add("ON UPDATE", unless(r["UPDATE_RULE"], "RESTRICT", "NO ACTION"), 0)
	o.Add("ON DELETE", unless(r["DELETE_RULE"], "RESTRICT", "NO ACTION"), 0)
}

// addCheck names a check as the flavor does: within its table on MariaDB, and within its database on MySQL.
func (c *catalog) addCheck(r row) {
	name, clause := r["CONSTRAINT_NAME"], c.tableExpression(r["CHECK_CLAUSE"])
	switch {
	case !c.Dialect.IsMariaDB():
		c.object(tablecompare.KindCheck, qualified(r["CONSTRAINT_SCHEMA"], name)).Add("condition", clause, tablecompare.PropertyExpression)
	case r["LEVEL"] == "Column":
		c.part(tablecompare.KindCheck, r, name).Add("column condition", clause, tablecompare.PropertyExpression)
	default:
		c.part(tablecompare.KindCheck, r, name).Add("condition", clause, tablecompare.PropertyExpression)
	}
}

func (c *catalog) addEnforcement(r row) {
	if !c.Dialect.IsMariaDB() {
		o := c.object(tablecompare.KindCheck, qualified(r["TABLE_SCHEMA"], r["CONSTRAINT_NAME"]))
		o.Table = r.table()
		o.Add("table", o.Table, 0)
		o.Add("enforced", unless(r["ENFORCED"], "YES"), 0)
	}
}

func (c *catalog) addPartition(r row) {
	o := c.part(tablecompare.KindPartition, r, cmp.Or(r["SUBPARTITION_NAME"], r["PARTITION_NAME"]))
	o.Add("position", r["PARTITION_ORDINAL_POSITION"]+" "+qualified(r["PARTITION_NAME"]), 0)
	o.Add("values", narrow(r["PARTITION_DESCRIPTION"]), tablecompare.PropertyExpression)
	if t := c.tables[o.Table]; t != nil {
		// MySQL 5.7 shows the expression as it was written.
		method := r["PARTITION_METHOD"] + " " + r["PARTITION_EXPRESSION"] + " " + r["SUBPARTITION_METHOD"] + " " + r["SUBPARTITION_EXPRESSION"]
		t.Set("partitioning", strings.ToLower(strings.TrimSpace(c.tableExpression(method))), tablecompare.PropertyExpression)
	}
}

func (c *catalog) finishTables() {
	for _, t := range c.tables {
		slices.SortFunc(t.columns, func(a, b column) int { return cmp.Compare(a.position, b.position) })
		names := make([]string, len(t.columns))
		for i, col := range t.columns {
			names[i] = col.name
		}
		// Heartbeat writes are not part of a position, also in a table that a user has created or extended.
		heartbeat := t.Name == qualified(flavor.HeartbeatDatabase, "heartbeat") && slices.Contains(names, "server_id")
		if heartbeat || reserved.OperatorTable(t.schema, t.name, names) {
			t.LeftOut = ownedByOperator
		}
	}
}
