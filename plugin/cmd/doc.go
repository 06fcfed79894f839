// Package cmd implements the verbs of `kubectl cnmsql`, one file each. A verb parses its arguments, fetches objects and
// passes them to package view.
//
// Invariants: a verb reports a change as requested until it has observed it; an unknown name is an error that lists the
// existing ones; verbs branch on reasons and fields, never on the operator's message text.
package cmd
