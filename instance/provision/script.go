package provision

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqlscript"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/text/savedtext"
)

// runPostInitSQL runs the items in order, in one session of root. It commits what they leave open, as after SET autocommit = 0.
func runPostInitSQL(ctx context.Context, s *mysql.Server, root string, items []string) error {
	if endsInDump(items) {
		return errors.New(`spec.bootstrap.initdb.postInitSQL has a dump that lacks its last line, "-- Dump completed", so nothing was run: ` +
			"copy it again, or to load a part on purpose, remove the comment that names the dump tool")
	}
	session := s.As("root", root)
	defer session.Close()
	for i, item := range items {
		if err := runScript(ctx, session, savedtext.String(item)); err != nil {
			return fmt.Errorf("spec.bootstrap.initdb.postInitSQL[%d]: %w", i, err)
		}
	}
	if len(items) == 0 {
		return nil
	}
	if err := session.Execute(ctx, "COMMIT"); err != nil {
		return fmt.Errorf("spec.bootstrap.initdb.postInitSQL leaves a transaction open that cannot be committed: %w", err)
	}
	return nil
}

// endsInDump reports whether the items have the first line of a dump, and not its last. No other cut can be recognized,
// because the last statement of an item needs no delimiter.
func endsInDump(items []string) (inDump bool) {
	for _, item := range items {
		scanner := sqlscript.NewScanner(savedtext.Reader(strings.NewReader(item)))
		for statement, err := scanner.Next(); err == nil; statement, err = scanner.Next() {
			inDump = statement.InDump(inDump)
		}
	}
	return inDump
}

// runScript runs a script as the mysql client would. It also accepts what the client does not: a single statement with
// a BEGIN ... END body and no DELIMITER. Only the server can tell that from several statements, so it gets the whole
// text first. After a syntax error it has run nothing.
func runScript(ctx context.Context, session *mysql.Server, script string) error {
	if err := session.Execute(ctx, script); err == nil {
		return nil
	} else if sqlconn.Errno(err) != errno.Syntax {
		return err
	}
	mode, err := session.SQLMode(ctx)
	if err != nil {
		return err
	}
	scanner := sqlscript.NewScanner(strings.NewReader(script))
	scanner.NoBackslashEscapes = sqltoken.ParseMode(mode).NoBackslashEscapes
	scanner.MariaDBComments = session.Dialect().Scripts().MariaDBComments
	for {
		statement, err := scanner.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && len(statement.SQL) > 0 {
			err = session.Execute(ctx, string(statement.SQL))
		}
		if sqlconn.Errno(err) == errno.Syntax {
			err = fmt.Errorf("%w; correct it, or if it has a BEGIN ... END body, use DELIMITER or give it an item of its own", err)
		}
		if err != nil {
			return fmt.Errorf("the statement at line %d: %w", statement.Line, err)
		}
	}
}
