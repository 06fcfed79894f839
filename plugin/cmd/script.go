package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/sqlscript"
	"cnmsql.co/operator/plugin/dumpfilter"
)

// script is the standard input on its way to the client, without the statements that would damage the Cluster.
type script struct {
	filter *dumpfilter.Filter
	// end follows the filter's last statement, and is nil before.
	end io.Reader
	// failure is why the rest was not passed on. Reading may outlast the client.
	failure atomic.Pointer[error]
}

func newScript(o Options, c *api.Cluster, d *flavor.Dialect, clientArgs []string, memory clientMemory) *script {
	return &script{filter: dumpfilter.New(o.In, dumpfilter.Options{
		Dialect:       d,
		Database:      defaultDatabase(clientArgs),
		Heartbeat:     c.HeartbeatEnabled() || d.IsMariaDB(),
		CaseSensitive: !mycnf.Enabled(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles, "lower_case_table_names"),
		MaxStatement:  memory.maxStatement(),
		Skipping: func(schema string, line int) {
			what := "the mysql schema, which would replace the operator's accounts. " + d.Scripts().SchemaAdvice
			switch schema {
			case flavor.HeartbeatDatabase:
				what = "the heartbeat tables, which the operator maintains"
			case dumpfilter.Position:
				what = "the dump's replication position, because the operator manages replication"
			}
			_, _ = fmt.Fprintf(o.Err, "Warning: line %d: skipping %s.\n", line, what)
		},
	})}
}

// Read returns the statements, and then sqlscript.Disarm, because the filter also fails only between statements.
func (s *script) Read(p []byte) (int, error) {
	if s.end == nil {
		n, err := s.filter.Read(p)
		if err == nil {
			return n, nil
		}
		// An interrupt is reported by feed, which knows whether the client has stopped.
		if !errors.Is(err, io.EOF) && !errors.Is(err, context.Canceled) {
			s.failure.Store(&err)
		}
		s.end = strings.NewReader(sqlscript.Disarm(s.filter.Delimiter()))
	}
	return s.end.Read(p)
}

// err is why the script was cut short, if it was.
func (s *script) err() error {
	if err := s.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// defaultDatabase is the database that the client's arguments select. The value of another option may be taken for it,
// so a mention of the mysql schema wins.
func defaultDatabase(args []string) string {
	database := ""
	for _, arg := range args {
		name := strings.TrimPrefix(strings.TrimPrefix(arg, "--database="), "-D")
		if name != "" && !strings.HasPrefix(name, "-") && database != "mysql" {
			database = name
		}
	}
	return database
}
