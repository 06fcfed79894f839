package relaylog

import (
	"os"
	"slices"
)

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
