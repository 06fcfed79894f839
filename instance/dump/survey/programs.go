package survey

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/replicacluster/hosted"
	"cnmsql.co/operator/internal/tablecompare"
)

const programColumns = " DEFINER SQL_MODE COLLATION_CONNECTION"

var programListings = []listing{
	{
		view: "TRIGGERS", visit: (*catalog).addTrigger,
		columns: "TRIGGER_SCHEMA TRIGGER_NAME EVENT_OBJECT_TABLE ACTION_TIMING EVENT_MANIPULATION ACTION_ORDER ACTION_STATEMENT" + programColumns,
	},
	{
		view: "ROUTINES", system: true, visit: (*catalog).addRoutine,
		columns: "ROUTINE_SCHEMA ROUTINE_NAME ROUTINE_TYPE ROUTINE_DEFINITION IS_DETERMINISTIC SQL_DATA_ACCESS SECURITY_TYPE DATABASE_COLLATION" + programColumns,
	},
	{
		view: "PARAMETERS", visit: (*catalog).addParameter,
		columns: "SPECIFIC_SCHEMA SPECIFIC_NAME ROUTINE_TYPE ORDINAL_POSITION PARAMETER_MODE PARAMETER_NAME DTD_IDENTIFIER COLLATION_NAME",
	},
	{
		view: "EVENTS", system: true, visit: (*catalog).addEvent,
		columns: "EVENT_SCHEMA EVENT_NAME EVENT_DEFINITION TIME_ZONE EXECUTE_AT INTERVAL_VALUE INTERVAL_FIELD STARTS ENDS ON_COMPLETION STATUS" + programColumns,
	},
	{view: "LIBRARIES", columns: "LIBRARY_SCHEMA LIBRARY_NAME LIBRARY_DEFINITION", optional: true, visit: (*catalog).addLibrary},
}

// program adds what views and all stored programs have.
func (c *catalog) program(kind tablecompare.Kind, schema, name, body string, r row) *tablecompare.Object {
	o := c.object(kind, qualified(schema, name))
	o.System = schema == hosted.Schema
	o.Add("definer", r["DEFINER"], 0)
	o.Add("SQL SECURITY", r["SECURITY_TYPE"], 0)
	o.Add("sql_mode", c.sqlMode(r["SQL_MODE"]), 0)
	o.Add("collation_connection", collation(r["COLLATION_CONNECTION"]), 0)
	if kind == tablecompare.KindView {
		// Whether a name has the view's own database depends on the series, and on the session that created the view.
		o.Add("query", narrow(strings.ReplaceAll(body, qualified(schema)+".", "")), tablecompare.PropertyExpression)
	} else {
		o.Add(tablecompare.PropertyBody, narrow(strings.TrimSpace(body)), 0)
	}
	if mayBeLossy(body) {
		c.askForCharacters(o)
	}
	return o
}

func (c *catalog) addView(r row) {
	o := c.program(tablecompare.KindView, r["TABLE_SCHEMA"], r["TABLE_NAME"], r["VIEW_DEFINITION"], r)
	o.Add("CHECK OPTION", unless(r["CHECK_OPTION"], "NONE"), 0)
}

func (c *catalog) addTrigger(r row) {
	o := c.program(tablecompare.KindTrigger, r["TRIGGER_SCHEMA"], r["TRIGGER_NAME"], r["ACTION_STATEMENT"], r)
	o.Table = qualified(r["TRIGGER_SCHEMA"], r["EVENT_OBJECT_TABLE"])
	o.Add("event", r["ACTION_TIMING"]+" "+r["EVENT_MANIPULATION"]+" ON "+o.Table, 0)
	o.Add("order", r["ACTION_ORDER"], 0)
}

func (r row) routineKind() tablecompare.Kind {
	return tablecompare.Kind(strings.ToLower(r["ROUTINE_TYPE"]))
}

func (c *catalog) addRoutine(r row) {
	body, shown := r["ROUTINE_DEFINITION"]
	o := c.program(r.routineKind(), r["ROUTINE_SCHEMA"], r["ROUTINE_NAME"], body, r)
	if !shown {
		o.Unread = "the account may not see its body"
	}
	o.Add("deterministic", unless(r["IS_DETERMINISTIC"], "NO"), 0)
	o.Add("data access", r["SQL_DATA_ACCESS"], 0)
	o.Add("database collation", collation(r["DATABASE_COLLATION"]), 0)
}

// addParameter takes a function's result for parameter 0.
func (c *catalog) addParameter(r row) {
	parts := []string{r["PARAMETER_MODE"], r["PARAMETER_NAME"], dataType(r["DTD_IDENTIFIER"]), unless(collation(r["COLLATION_NAME"]), "binary")}
	o := c.object(r.routineKind(), qualified(r["SPECIFIC_SCHEMA"], r["SPECIFIC_NAME"]))
	o.Add("parameter "+r["ORDINAL_POSITION"], strings.TrimSpace(strings.Join(parts, " ")), 0)
}

func (c *catalog) addEvent(r row) {
	o := c.program(tablecompare.KindEvent, r["EVENT_SCHEMA"], r["EVENT_NAME"], r["EVENT_DEFINITION"], r)
	for _, name := range []string{"TIME_ZONE", "EXECUTE_AT", "INTERVAL_VALUE", "INTERVAL_FIELD", "STARTS", "ENDS", "ON_COMPLETION"} {
		o.Add(name, strings.Trim(r[name], "'"), 0)
	}
	// A replica does not know whether a replicated event is enabled, or whether it has completed.
	if !flavor.EventReplicated(r["STATUS"]) {
		o.Add("status", r["STATUS"], tablecompare.Minor|tablecompare.Optional)
	}
}

func (c *catalog) addLibrary(r row) {
	c.program(tablecompare.KindLibrary, r["LIBRARY_SCHEMA"], r["LIBRARY_NAME"], r["LIBRARY_DEFINITION"], r)
}
