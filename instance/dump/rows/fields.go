package rows

import (
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
)

// Field is one expression that is read for each row.
type Field struct {
	Column schema.Column
	// read is the expression on the source. Its result is the same in every series.
	read string
	// Store converts the value, a binary string in place of %s, for the column. It is empty if the field is not loaded.
	Store string
	// form is how a script writes the value, without store.
	form literalForm
	// checked: the target derives or parses the value, so it is compared with the source's after the load.
	checked bool
	// JSONTypes: the field describes the JSON document in the field before it; see jsonTypes.
	JSONTypes bool
}

// storeAsIs is the store of a value that needs no conversion.
const storeAsIs = "%s"

// FieldsOf returns the fields that hold all stored values of a table. There is at least one.
func FieldsOf(t *schema.Table, d session.Dialect, loading bool) []Field {
	var fields []Field
	mayWarn := t.MayWarn()
	for _, c := range t.Columns {
		if c.Virtual || c.Stored && t.Kind != schema.KindTable { // the period of a system-versioned table differs by series
			continue
		}
		f := ValueField(c)
		json := c.DataType == "json" && d.BinaryJSON
		if f.checked = c.Stored || json || mayWarn; c.Stored {
			f.Store = ""
		}
		if c.Timestamp() && t.Settings.Zone != "" && !c.Stored {
			// The local time is loaded. The instant is compared too, because two servers can have different zone rules.
			fields = append(fields, Field{Column: c, read: f.read, checked: true})
			f.read = fmt.Sprintf("COALESCE(CONVERT_TZ(%s, '%s', '%s'), CONCAT(%[1]s))", f.read, schema.UTC, t.Settings.Zone)
		}
		fields = append(fields, f)
		switch {
		case json && loading && !c.Stored:
			fields = append(fields, JSONTypesField(t, c))
		case (c.DataType == "enum" || c.DataType == "set") && (c.LossyLabels || !loading):
			fields = append(fields, Field{Column: c, read: c.Quoted(), checked: true})
		}
	}
	if len(fields) == 0 {
		return []Field{{read: "0"}}
	}
	return fields
}

// ValueField returns a form of the column's value that loads exactly. Strings travel as bytes in their own character set.
func ValueField(c schema.Column) Field {
	f := Field{Column: c, read: c.Quoted(), Store: storeAsIs, form: formOf(c)}
	switch c.DataType {
	case "float", "double":
		f.read += " * 1e0" // the text of a FLOAT has only six digits
	case "enum", "set", "bit", "year":
		// As text, a label can be mistaken for a number, the invalid ENUM for an empty label, and the year 0 for 2000.
		f.read, f.Store = "CAST("+f.read+" AS UNSIGNED)", "CAST(%s AS UNSIGNED)"
	case "json", "uuid", "inet4", "inet6":
		f.Store = "CONVERT(%s USING utf8mb4)"
	}
	return f
}

// JSONTypesField reads the types of the values in a JSON column.
func JSONTypesField(t *schema.Table, c schema.Column) Field {
	if t.MySQL57 {
		return Field{Column: c, read: jsonTypes57(t, c.Quoted()), JSONTypes: true}
	}
	return Field{Column: c, read: jsonTypes(c.Quoted()), JSONTypes: true}
}

// CheckedFields returns the fields that are compared after the load.
func CheckedFields(fields []Field) []Field {
	return slices.DeleteFunc(slices.Clone(fields), func(f Field) bool { return !f.checked })
}
