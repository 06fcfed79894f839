package mysqld

import (
	"slices"
	"strings"
	"sync"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/text/redact"
)

// ServerLog forwards the server's log lines and remembers the errors among them.
type ServerLog struct {
	log         logr.Logger
	dialect     *flavor.Dialect
	mu          sync.Mutex
	first, last string
	unnamed     bool // first is one of ErrorLog.Preambles
	evidence    damageEvidence
	redactor    redact.ErrorLog
	supervisor  *Supervisor // nil for a temporary server
}

// NewServerLog returns a ServerLog that forwards the lines of a server with this dialect to log. A nil dialect means
// flavor.Default.
func NewServerLog(d *flavor.Dialect, log logr.Logger) *ServerLog {
	return &ServerLog{log: log, dialect: d}
}

// Take handles one log line. It is meant for Command.Output.
func (s *ServerLog) Take(line string) {
	s.mu.Lock()
	line, shown := s.redactor.Line(line)
	s.mu.Unlock()
	if !shown {
		return
	}
	format := s.dialect.OrDefault().Log
	l := format.Parse(line)
	if s.supervisor != nil && beginsShutdown(l) {
		s.supervisor.countShutdown()
	}
	if remedy := format.Remedies[l.Code]; remedy != "" {
		l.Message = strings.TrimSuffix(l.Message, ".") + ": " + remedy
	}
	if l.Level == "Error" {
		if slices.Contains(format.FollowUps, l.Code) {
			s.log.Info(l.Message, "level", l.Level, "code", l.Code, "subsystem", l.Subsystem)
			return
		}
		// Replication errors do not stop the server, and the replication status reports them.
		if l.Subsystem != format.ReplicationSubsystem {
			preamble := slices.Contains(format.Preambles, l.Code)
			s.mu.Lock()
			s.evidence.take(format, l)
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

// FirstError returns the current server's first error line, or "". If that is a generic preamble, it returns the
// following error, which names the file. For a server that fails to start, this is usually the cause of the other
// errors.
func (s *ServerLog) FirstError() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.first
}

// LastError returns the last error line, or "".
func (s *ServerLog) LastError() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// Begin marks the start of a new server's log.
func (s *ServerLog) Begin() {
	s.mu.Lock()
	s.first, s.evidence, s.redactor = "", damageEvidence{}, redact.ErrorLog{}
	s.mu.Unlock()
}

// Forget clears the first and the last error.
func (s *ServerLog) Forget() {
	s.mu.Lock()
	s.first, s.last = "", ""
	s.mu.Unlock()
}
