package relaylog

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/protocol"
)

// wouldSkip reports whether a stopped MariaDB applier would resume beyond its first unapplied transaction. If a parallel
// worker fails in a transaction that continues in the next relay log file, the server moves its position into that file.
// It would then skip that transaction, and any earlier one that was rolled back, without an error.
func (g *Guard) wouldSkip(ctx context.Context, m *protocol.MySQL) (bool, error) {
	if r := m.Replication; r == nil || r.SQLRunning || !r.IORunning || m.Unapplied().IsEmpty() {
		return false, nil
	}
	resume, err := g.applierPosition(ctx)
	if err != nil {
		return false, err
	}
	names, _, err := list(g.o.LogDir)
	if err != nil {
		return false, err
	}
	// The executed position would hide a transaction whose number a local one has taken.
	first, err := (&scanner{firstOnly: true}).run(os.DirFS(g.o.LogDir), names, m.Replicated)
	return first.received.IsEmpty() || first.from.before(resume), err
}

// applierPosition returns where the server would resume its applier.
func (g *Guard) applierPosition(ctx context.Context) (location, error) {
	rows, err := mysql.NamedRows(ctx, g.Server, "SHOW SLAVE STATUS")
	if err != nil {
		return location{}, fmt.Errorf("reading the applier's position: %w", err)
	}
	if len(rows) != 1 {
		return location{}, fmt.Errorf("reading the applier's position: found %d channels", len(rows))
	}
	offset, err := strconv.ParseInt(rows[0]["Relay_Log_Pos"], 10, 64)
	if err != nil {
		return location{}, fmt.Errorf("reading the applier's position: %w", err)
	}
	return location{rows[0]["Relay_Log_File"], offset}, nil
}

// removeStalePosition removes the applier's position file if it names no existing relay log file. The server does not
// flush it when it purges one, so a power loss can bring back an old position. The server would then refuse to open the
// relay log at all. The position is not needed: the scan finds it by GTID.
func removeStalePosition(path, logDir string) error {
	lines, err := listed(path)
	if err != nil || len(lines) == 0 {
		return err
	}
	names, _, err := list(logDir)
	if err != nil || slices.ContainsFunc(lines, func(line string) bool { return slices.Contains(names, line) }) {
		return err
	}
	return os.Remove(path)
}
