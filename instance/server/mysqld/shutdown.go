package mysqld

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// What a server logs first when it shuts down, at any verbosity. MariaDB's lines have no code.
const (
	codeShutdown = "MY-013172"
	codeRestart  = "MY-011086"
	textShutdown = "): Normal shutdown"
)

// beginsShutdown recognizes a shutdown before the exit, which a failover does not wait for.
func beginsShutdown(l flavor.LogLine) bool {
	return l.Code == codeShutdown || l.Code == codeRestart || strings.HasSuffix(l.Message, textShutdown)
}

// countShutdown ignores the Supervisor's own stops, which change the state first.
func (s *Supervisor) countShutdown() {
	s.update(func(st *State) {
		if st.Server == protocol.ServerRunning {
			st.Shutdowns++
		}
	})
}
