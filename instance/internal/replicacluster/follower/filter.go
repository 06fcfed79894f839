package follower

import (
	"context"

	"cnmsql.co/operator/instance/flavor"
)

// skipProviderTables skips the heartbeats and the bookkeeping that hosted services write to their own tables in the
// schema mysql. A dump of MySQL does not copy those tables. MariaDB has no filter, and its dump copies them.
var skipProviderTables = "CHANGE REPLICATION FILTER REPLICATE_WILD_IGNORE_TABLE = ('mysql.rds%', 'mysql.heartbeat') FOR CHANNEL " + flavor.Quote(ChannelName)

// skipLocal makes the channel skip a source Cluster's statements about its root and internal accounts. It must precede
// every start of the applier, because the server forgets the filter when it restarts. A running applier has it already.
func (c *Connection) skipLocal(ctx context.Context) error {
	filter := c.sql.d.Accounts.SkipLocal(ChannelName)
	if len(filter) == 0 {
		return nil
	}
	if s, err := c.status(ctx); s == nil || s.Applying {
		return err
	}
	return c.run(ctx, append(filter, skipProviderTables)...)
}

// runFiltered runs statements that start the applier.
func (c *Connection) runFiltered(ctx context.Context, list ...string) error {
	if err := c.skipLocal(ctx); err != nil {
		return err
	}
	return c.run(ctx, list...)
}
