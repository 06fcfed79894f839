package proxy

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// clearWarnings uses a table, without which dialectMariaDB keeps those of earlier statements.
const clearWarnings = "SELECT 1 FROM (SELECT 1) AS t LIMIT 0"

// Restore gives a new session the state. It calls prepare once the session's schema and settings apply.
func (s *sessionState) Restore(c *wire.Conn, prepare func() error) error {
	run := func(statement string) func() error {
		return func() error {
			_, err := c.Query(statement)
			return err
		}
	}
	for _, step := range []func() error{
		run(s.dialect.neutral() + ", autocommit = 1"),
		func() error { return s.restoreIdentity(c) },
		func() error { return s.copyVariables(c) },
		run("SET " + strings.Join(s.interfering, ", ")),
		func() error { return s.whileWritable(c, prepare) },
		run(clearWarnings),
		run("SET " + strings.Join(s.final, ", ")),
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// whileWritable lets a read-only session prepare the writes that it prepared before it became read-only.
func (s *sessionState) whileWritable(c *wire.Conn, prepare func() error) error {
	if !s.readOnly {
		return prepare()
	}
	if _, err := c.Query("SET SESSION TRANSACTION READ WRITE"); err != nil {
		return err
	}
	if err := prepare(); err != nil {
		return err
	}
	_, err := c.Query("SET SESSION TRANSACTION READ ONLY")
	return err
}

func (s *sessionState) restoreIdentity(c *wire.Conn) error {
	row, _, err := selectRow(c, "CURRENT_USER()", "CURRENT_ROLE()")
	switch {
	case err != nil:
	case row[0] != s.user:
		err = closing.Because(closing.Password, "the Secret logs in as %s, but the session was %s", row[0].Text, s.user.Text)
	case row[1] == s.role:
	case s.role.Null:
		_, err = c.Query("SET ROLE NONE")
	default:
		_, err = c.Query("SET ROLE " + s.dialect.role(s.role.Text))
	}
	if err == nil && !s.schema.Null {
		if _, err = c.Do(wire.InitDB.With(s.schema.Text)); wire.CodeOf(err) == errno.DatabaseDenied || wire.CodeOf(err) == errno.UnknownDatabase {
			return closing.Because(closing.Setting, "the session can no longer select its schema: %v", err)
		}
	}
	return err
}
