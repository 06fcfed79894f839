package protocol

// Settings are the extensions of a running server, and the variables in which it deviates from its my.cnf.
type Settings struct {
	// Plugins are the libraries of the active plugins, without ".so". Components are the installed components, without
	// "file://". Both are sorted.
	Plugins    []string `json:"plugins,omitempty"`
	Components []string `json:"components,omitempty"`
	// AccountVariables has the values of the variables that decide what a declared name or grant means:
	// lower_case_table_names, partial_revokes and skip_name_resolve.
	AccountVariables map[string]string `json:"accountVariables,omitempty"`
	// Deviations are sorted by variable.
	Deviations []Deviation `json:"deviations,omitempty"`
}

// Deviation is a variable whose value is not the one that my.cnf gives it.
type Deviation struct {
	Variable string        `json:"variable"`
	Kind     DeviationKind `json:"kind"`
	// Expected is the configured value, or for DeviationChanged the value at startup. Actual is the server's. Both are
	// empty unless they are numbers or booleans: other values may be secret.
	Expected string `json:"expected,omitempty"`
	Actual   string `json:"actual,omitempty"`
}

// DeviationKind is why a variable deviates.
type DeviationKind string

// The kinds of deviation.
const (
	// DeviationAdjusted means that the server started with another value than the configured one.
	DeviationAdjusted DeviationKind = "adjusted"
	// DeviationIgnored means that the option has the prefix loose_ and the server has no such variable.
	DeviationIgnored DeviationKind = "ignored"
	// DeviationTimeZonesMissing means that the Cluster needs the time zone tables, and they are not loaded.
	DeviationTimeZonesMissing DeviationKind = "timeZonesMissing"
	// DeviationChanged means that SET GLOBAL or SET PERSIST changed the value.
	DeviationChanged DeviationKind = "changed"
	// DeviationPersisted means that SET PERSIST_ONLY stored a value, which the server never loads.
	DeviationPersisted DeviationKind = "persisted"
	// DeviationUnsafe means that a client has turned durability off, and the manager has yet to restore it.
	DeviationUnsafe DeviationKind = "unsafe"
)
