package mysqld

import (
	"slices"
	"strings"
	"sync"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/flavor"
)

// LogLine is one line of the server's error log.
type LogLine flavor.LogLine

// ParseLogLine parses a line in the default flavor's format. Any text gives a LogLine.
func ParseLogLine(line string) LogLine { return LogLine(flavor.Default().Log.Parse(line)) }

// ServerLog passes the server's log lines on and remembers the errors among them.
type ServerLog struct {
	log         logr.Logger
	dialect     *flavor.Dialect
	mu          sync.Mutex
	first, last string
	unnamed     bool // first is one of ErrorLog.Preambles
}

// NewServerLog is NewServerLogFor with the default flavor.
func NewServerLog(log logr.Logger) *ServerLog { return NewServerLogFor(nil, log) }

// NewServerLogFor passes the lines of a server with this dialect to log. A nil dialect means flavor.Default.
func NewServerLogFor(d *flavor.Dialect, log logr.Logger) *ServerLog {
	return &ServerLog{log: log, dialect: d}
}

// Take is for Command.Output.
func (s *ServerLog) Take(line string) {
	format := s.dialect.OrDefault().Log
	l := format.Parse(line)
	if l.Level == "Error" {
		if slices.Contains(format.FollowUps, l.Code) {
			s.log.Info(l.Message, "level", l.Level, "code", l.Code, "subsystem", l.Subsystem)
			return
		}
		// What replication meets ends no server, and is in its own facts.
		if l.Subsystem != format.ReplicationSubsystem {
			preamble := slices.Contains(format.Preambles, l.Code)
			s.mu.Lock()
			s.last = strings.TrimPrefix(l.Code+" "+l.Message, " ")
			if s.first == "" || s.unnamed && !preamble {
				s.first, s.unnamed = s.last, preamble
			}
			s.mu.Unlock()
		}
		s.log.Error(nil, l.Message, "code", l.Code, "subsystem", l.Subsystem)
		return
	}
	if l.Level == "" {
		s.log.Info(l.Message)
		return
	}
	s.log.Info(l.Message, "level", l.Level, "code", l.Code, "subsystem", l.Subsystem)
}

// FirstError is the first error line of the present server, or the first that names a file; empty when there was none. Of one that does not start it is the
// cause, as a rule, and the others follow from it.
func (s *ServerLog) FirstError() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.first
}

// LastError is the last error line; empty when there was none.
func (s *ServerLog) LastError() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// Begin tells that another server writes from now on.
func (s *ServerLog) Begin() {
	s.mu.Lock()
	s.first = ""
	s.mu.Unlock()
}

// Forget makes both empty.
func (s *ServerLog) Forget() {
	s.mu.Lock()
	s.first, s.last = "", ""
	s.mu.Unlock()
}
