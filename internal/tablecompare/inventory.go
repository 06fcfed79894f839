package tablecompare

import "slices"

// The code in inventory*.go describes what a server holds, and compares two such descriptions. Names are compared byte by byte.
//
// The package is pure.

// Inventory is a server's content at one GTID set. Its size depends on the number of objects, not of rows.
type Inventory struct {
	// Series is the major and minor version.
	Series  string    `json:"series"`
	Objects []*Object `json:"objects,omitempty"`
	// Hidden has the privilege that the account lacks to see a kind of object.
	Hidden map[Kind]string `json:"hidden,omitempty"`
	// Altered is true if ALTER TABLE or RENAME TABLE ran meanwhile. They can exchange rows without a trace in any
	// definition, and without an error in an older snapshot.
	Altered bool `json:"altered,omitempty"`
}

// ObjectKey identifies an object. Name is quoted, and includes the database.
type ObjectKey struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
}

// Object is a definition or an account.
type Object struct {
	ObjectKey
	// Table is the name of the table that the object belongs to, if any.
	Table      string     `json:"table,omitempty"`
	Properties []Property `json:"properties,omitempty"`
	// Rows are a table's, or the entries of an index of generated values. They are nil if they were not read.
	Rows *Checksum `json:"rows,omitempty"`
	// LeftOut is why the object is not compared on purpose, and Unread why it cannot be.
	LeftOut string `json:"leftOut,omitempty"`
	Unread  string `json:"unread,omitempty"`
	// Doubt names a part that could not be checked.
	Doubt string `json:"doubt,omitempty"`
	// System is true in a schema of the server. Such an object is reported only if the copy lacks it.
	System bool `json:"system,omitempty"`
}

// Checksum summarizes rows in any order.
type Checksum struct {
	Count int64 `json:"count"`
	// Sum adds up the rows' hashes. Unlike XOR, addition does not cancel duplicates.
	Sum uint64 `json:"sum"`
}

// Property is a part of a definition. A default value is omitted, so a series without the property is equal.
type Property struct {
	Name  string        `json:"n"`
	Value string        `json:"v"`
	Flags PropertyFlags `json:"f,omitempty"`
}

// The properties that the comparison reads.
const (
	PropertyType   = "type"
	PropertyEngine = "engine"
	PropertyBody   = "body"
)

// PropertyFlags determine how a property is compared.
type PropertyFlags uint8

// The flags.
const (
	// PropertyExpression is SQL that the server has printed in its own way.
	PropertyExpression PropertyFlags = 1 << iota
	// Minor may differ in a copy from another server or series. It then gives a warning.
	Minor
	// Optional is compared only if both servers show it.
	Optional
	// Secret is never printed.
	Secret
)

// Add adds a property, unless its value is empty.
func (o *Object) Add(name, value string, flags PropertyFlags) {
	if value != "" {
		o.Properties = append(o.Properties, Property{name, value, flags})
	}
}

// Set is Add for a property that the object may have.
func (o *Object) Set(name, value string, flags PropertyFlags) {
	o.Properties = slices.DeleteFunc(o.Properties, func(p Property) bool { return p.Name == name })
	o.Add(name, value, flags)
}

// Value returns a property's value, or the empty string.
func (o *Object) Value(name string) string {
	for _, p := range o.Properties {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// IsSequence reports whether a table is a sequence.
func (o *Object) IsSequence() bool { return o.Value(PropertyType) == "SEQUENCE" }

// OtherEngine returns a table's engine, unless it is InnoDB. A snapshot covers no other.
func (o *Object) OtherEngine() string {
	if engine := o.Value(PropertyEngine); engine != "InnoDB" {
		return engine
	}
	return ""
}
