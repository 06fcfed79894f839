package proxy

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/proxy/wire"
)

// namesLast is how long a server's list of variables is reused: about one drain. A plugin can add variables.
const namesLast = 3 * time.Second

// uncopied variables are restored separately, change by themselves, or belong to the server.
var uncopied = []string{
	"autocommit", "last_insert_id", "identity", "insert_id", "timestamp",
	"rand_seed1", "rand_seed2", "pseudo_thread_id", "statement_id", "error_count", "warning_count", "in_transaction",
	"server_id", "gtid_domain_id", "gtid_seq_no", "last_gtid",
}

// variableCatalog knows which variables have a session value, for all sessions of a proxy. Selecting those by name takes a
// fifth of the time of SHOW VARIABLES, which also truncates values and hides NULL.
type variableCatalog struct {
	mu   sync.Mutex
	last listing
	// inSession has every variable that was tried on last.version.
	inSession map[string]bool
}

// listing is a server's session variables.
type listing struct {
	server, version string
	at              time.Time
	names           []string
	query           string
}

// Prime does the slow part of the first capture in advance. It changes the session's settings.
func (c *variableCatalog) Prime(conn *wire.Conn, d *serverDialect) error {
	_, err := conn.Query(d.neutral())
	if err == nil {
		_, err = c.list(conn)
	}
	return err
}

// read returns the variables of a session with neutral settings, and its server's version.
func (c *variableCatalog) read(conn *wire.Conn) (values map[string]wire.Value, version string, err error) {
	l, err := c.list(conn)
	if err != nil {
		return nil, "", err
	}
	r, err := conn.Query(l.query)
	if err != nil {
		return nil, "", err
	}
	if len(r.Rows) != 1 || len(r.Rows[0]) != len(l.names) {
		return nil, "", wire.ErrMalformed
	}
	values = make(map[string]wire.Value, len(l.names))
	for i, name := range l.names {
		values[name] = r.Rows[0][i]
	}
	return values, l.version, nil
}

func (c *variableCatalog) list(conn *wire.Conn) (listing, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last.server == conn.Address() && time.Since(c.last.at) < namesLast {
		return c.last, nil
	}
	all, err := showStatement(conn, "SHOW SESSION VARIABLES")
	if err != nil {
		return listing{}, err
	}
	l := listing{server: conn.Address(), version: all["version"], at: time.Now(), names: slices.Sorted(maps.Keys(all))}
	if c.inSession == nil || l.version != c.last.version {
		c.last, c.inSession = listing{version: l.version}, map[string]bool{}
	}
	if err := c.try(conn, l.names); err != nil {
		return listing{}, err
	}
	l.names = slices.DeleteFunc(l.names, func(name string) bool { return !c.inSession[name] })
	l.query = "SELECT @@session." + strings.Join(l.names, " v, @@session.") + " v"
	c.last = l
	return l, nil
}

// try finds the scope of new variables. Before dialectMySQL 9, an ordinary account cannot look that up.
func (c *variableCatalog) try(conn *wire.Conn, names []string) error {
	const pipelined = 100 // statements; they and their errors fit the sockets' buffers
	untried := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, tried := c.inSession[name]
		return tried || slices.Contains(uncopied, name)
	})
	for batch := range slices.Chunk(untried, pipelined) {
		statements := make([]string, len(batch))
		for i, name := range batch {
			statements[i] = "DO @@session." + name
		}
		results, err := conn.Pipeline(statements...)
		if err != nil {
			return err
		}
		for i, r := range results {
			if r.Err != nil && !slices.Contains(notInSession, r.Err.Code) {
				return r.Err
			}
			c.inSession[batch[i]] = r.Err == nil
		}
	}
	return nil
}

var notInSession = []wire.Code{errno.WrongVariableScope, errno.UnknownVariable, errno.PrivilegeNeeded}
