package mysql

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// Age exposes factBeats for one source.
type Age struct{ b factBeats }

// Of returns the heartbeat age for the given readings.
func (a *Age) Of(micros, mark string, now time.Time) (int64, error) {
	return a.b.Age(micros, mark, now)
}

// Connections exposes the login logic: present supplies the password, and with connects.
func Connections(present func() (string, error), with func(string) (string, error)) func() (string, error) {
	l := &login{}
	return func() (string, error) { return connect(present, with, l) }
}

// Never is the value for an event that has not happened.
const Never = flavor.Never

// Withheld exposes redactSyntaxError.
var Withheld = redactSyntaxError

// Globals parses the first row of the facts.
func Globals(r map[string]string) (*protocol.MySQL, error) { return globalFacts(flavor.Default(), r) }

// Runs parses the state of a replication thread.
var Runs = factRuns

// SemiSyncOf parses the semi-sync system and status variables.
func SemiSyncOf(n flavor.SemiSync, variables, status map[string]string) (protocol.SemiSync, error) {
	return semiSyncFacts((*flavor.Dialect)(nil).OrDefault(), n, rowsOf(variables), rowsOf(status))
}

func rowsOf(m map[string]string) []map[string]string {
	var out []map[string]string
	for k, v := range m {
		out = append(out, map[string]string{"Variable_name": k, "Value": v})
	}
	return out
}

// InterruptConnecting exposes interruptConnecting, which runs while the receiver is being stopped.
func (s *Server) InterruptConnecting(ctx context.Context) error { return s.interruptConnecting(ctx) }

// SessionsOf returns a copy of the server's process list.
func SessionsOf(s *Server) processlist.List { return *s.sessions }
