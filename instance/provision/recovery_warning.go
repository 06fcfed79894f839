package provision

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// withoutKey selects tables. COLUMN_KEY is also PRI for a unique key without NULLs, which a group accepts.
const withoutKey = "(CAST(TABLE_SCHEMA AS BINARY), CAST(TABLE_NAME AS BINARY)) NOT IN" +
	" (SELECT CAST(TABLE_SCHEMA AS BINARY), CAST(TABLE_NAME AS BINARY) FROM information_schema.COLUMNS WHERE COLUMN_KEY = 'PRI')"

// review holds the scheduled events of an earlier point, and returns what needs the user's attention. Nothing here
// refuses a recovery: the other data is right, and each finding can be fixed in the running Cluster.
func (m *provisioner) review(ctx context.Context, s *recovery.Server, target protocol.Target) (string, error) {
	warnings := []string{m.p.Recovery.cleanUpRestores(ctx, s.Server)}
	held, err := m.reviewEvents(ctx, s.Server, target)
	if err != nil {
		return "", fmt.Errorf("disabling the scheduled events: %w", err)
	}
	warnings = append(warnings, held)
	incomplete, err := s.Incomplete(ctx)
	if err != nil {
		return "", err
	}
	warnings = append(warnings, warnOf(incomplete, "Rows may be missing from tables whose engine a backup does not copy: %s. Reload them, and use InnoDB."))
	reformatted, err := s.Reformatted(ctx)
	if err != nil {
		return "", err
	}
	warnings = append(warnings, warnOf(reformatted, "The source's default engine or row format changed after the backup, "+
		"so these tables may have the wrong one: %s. Check them with SHOW TABLE STATUS, and correct them with ALTER TABLE."))
	group, err := m.reviewForGroup(ctx, s)
	return strings.Join(slices.DeleteFunc(append(warnings, group...), func(w string) bool { return w == "" }), " "), err
}

func (m *provisioner) reviewForGroup(ctx context.Context, s *recovery.Server) ([]string, error) {
	server, err := m.p.Recovery.Server(ctx)
	if err != nil || server.Mode != mycnf.GroupReplication {
		return nil, err
	}
	keyless, err := recovery.Tables(ctx, s.Server, withoutKey)
	if err != nil {
		return nil, err
	}
	otherEngine, err := recovery.Tables(ctx, s.Server, "ENGINE <> 'InnoDB'")
	return []string{
		warnOf(keyless, "The group refuses writes to tables without a primary key: %s. Run ALTER TABLE ... ADD PRIMARY KEY."),
		warnOf(otherEngine, "The group refuses writes to tables that are not InnoDB: %s. Run ALTER TABLE ... ENGINE = InnoDB."),
	}, err
}

func warnOf(tables []recovery.Table, format string) string {
	if len(tables) == 0 {
		return ""
	}
	return fmt.Sprintf(format, shortlist.Of(tables))
}
