package dump

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// ErrNotStrict means that a table can only be created without innodb_strict_mode. A Writer leaves that on, because the
// binary log does not carry it, and the statement would stop the replicas.
var ErrNotStrict = errors.New("the table was created without innodb_strict_mode")

// SkippedOption is a table option without an effect.
const SkippedOption schema.SkippedKind = "option"

// InnoDB ignores these options without strict mode. A table that was converted from MyISAM often has them.
var (
	tableOptions  = sqltoken.MustCompile(`(?m)^\).*`)
	ignoredOption = sqltoken.MustCompile(` (?:ROW_FORMAT=(?:FIXED|PAGE)|KEY_BLOCK_SIZE=\d+)`)
)

// createTable creates the copy of a table, if necessary without the options that InnoDB ignored in the original.
func (w *Writer) createTable(ctx context.Context, t *Table, o LoadOptions) error {
	create := t.create(o.To, o.Checks)
	err := schema.CreateTable(ctx, w.session, o.To.Schema, create)
	if sqlconn.HasErrno(err, errno.CannotCreateTable, errno.IllegalEngineOption, errno.IllegalCreateOption) {
		var dropped []string
		create = tableOptions.Replace(create, func(line []string) string {
			return ignoredOption.Replace(line[0], func(m []string) string {
				dropped = append(dropped, m[0])
				return ""
			})
		})
		if err = schema.CreateTable(ctx, w.session, o.To.Schema, create); err == nil && len(dropped) > 0 {
			o.Skipped(schema.Skipped{Kind: SkippedOption, Name: t.Name.String(), Reason: "innodb_strict_mode refuses" + strings.Join(dropped, "") + ", which was left out"})
		}
	}
	if sqlconn.HasErrno(err, errno.RowTooLarge) {
		return fmt.Errorf("%w: %w", ErrNotStrict, err)
	}
	return err
}
