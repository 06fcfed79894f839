package health

import (
	"cmp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

// failureCause classifies why a server does not run, and so selects the remedy.
type failureCause int

const (
	causeUnknown failureCause = iota
	causeLoginRefused
	causeKilled
	causeBadOption
)

// sigkill is the signal that the kernel's OOM killer sends.
const sigkill = 9

// serverCause classifies a server that is down or starting.
func serverCause(s protocol.Server) failureCause {
	switch {
	case s.LoginRefused:
		return causeLoginRefused
	case s.LastError == "" && s.LastSignal == sigkill:
		return causeKilled
	}
	return logCause(cmp.Or(s.LastError, s.LastExit))
}

// refusedOptions are the phrases by which mysqld rejects an option. Its option parser logs no distinct error codes.
var refusedOptions = []string{
	"unknown variable", "unknown option", "ambiguous option", "Error while setting value", "used for variable",
	"option without preceding group", "Unknown/unsupported storage engine", "lower_case_table_names settings",
	"innodb_page_size start-up parameter", "Option --", "Value for option", "cannot take an argument",
}

// logCause classifies an error for which the report has no field: a line of mysqld's log, a failed provisioning
// step, or the exit status from an instance manager that does not report LastSignal.
func logCause(text string) failureCause {
	switch {
	case slices.ContainsFunc(refusedOptions, func(phrase string) bool { return strings.Contains(text, phrase) }):
		return causeBadOption
	case strings.Contains(text, "signal 9 "):
		return causeKilled
	}
	return causeUnknown
}
