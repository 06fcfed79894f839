package replicacluster

import (
	"context"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/replicacluster/hosted"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// skipLocal makes the channel skip a source Cluster's statements about its root and internal accounts, and the ignored
// tables. It must precede every start of the applier, because the server forgets the filter when it restarts.
// A running applier has it already.
func (c *Connection) skipLocal(ctx context.Context) error {
	filter := c.sql.d.Accounts.SkipLocal(ChannelName)
	if len(filter) == 0 {
		return nil
	}
	if s, err := c.status(ctx); s == nil || s.Applying {
		return err
	}
	ignore := c.sql.on("CHANGE REPLICATION FILTER", " REPLICATE_IGNORE_TABLE = ("+strings.Join(c.ignored, ", ")+")")
	return c.run(ctx, append(filter, ignore)...)
}

// runFiltered runs statements that start the applier.
func (c *Connection) runFiltered(ctx context.Context, list ...string) error {
	if err := c.skipLocal(ctx); err != nil {
		return err
	}
	return c.run(ctx, list...)
}

// listTimeout bounds the listing of the source's tables, for which the role loop waits.
const listTimeout = 2 * time.Second

// filterAbsentTables ignores the tables that the source has in the schema mysql, and this server lacks. A pattern for the
// whole schema would also ignore account statements. A table that is missed here is added when the applier fails on it.
func (c *Connection) filterAbsentTables(ctx context.Context) error {
	a, known := c.o.Access.Current()
	if !known || c.sql.d.IsMariaDB() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	names, err := source.AddedTables(ctx, a)
	if len(names) == 0 {
		return err
	}
	own, err := mysql.NamedRows(ctx, c.o.Server, hosted.ListAddedTables())
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		return slices.Contains(c.ignored, qualified(name)) || slices.ContainsFunc(own, func(row map[string]string) bool { return row["name"] == name })
	})
	if len(names) == 0 {
		return nil
	}
	if err := c.noteLeftOut(ctx, describeIgnored(names)); err != nil {
		return err
	}
	c.ignore(names)
	return nil
}

// ignore adds tables of the schema mysql to the filter of the next start, and reports whether any is new.
func (c *Connection) ignore(names []string) (added bool) {
	for _, name := range names {
		if table := qualified(name); !slices.Contains(c.ignored, table) {
			c.ignored, added = append(c.ignored, table), true
		}
	}
	return added
}
