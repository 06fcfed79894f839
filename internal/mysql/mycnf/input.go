package mycnf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Input is all that an option file depends on. Paths are absolute.
type Input struct {
	Server       flavor.Server
	InstanceName string // for the heading only
	ServerID     uint32 // not 0, different for each instance
	ReportHost   string // the name under which others reach this instance
	Port         uint16

	DataDir string
	// BinlogDir holds the binary and relay logs. It may be on a volume of its own.
	BinlogDir  string
	SocketPath string
	PidFile    string
	TmpDir     string
	// ErrorLog is a file, or empty for standard error.
	ErrorLog string
	// TLS may be omitted entirely for a server without network clients.
	TLS TLS

	Mode     Mode
	SemiSync SemiSync
	// Group is needed in the mode GroupReplication, which ignores SemiSync.
	Group Group
	// BinlogFormat is ROW, MIXED or STATEMENT; empty means ROW.
	BinlogFormat string
	// MemoryLimitBytes is the server's total memory limit, or 0 if there is none.
	MemoryLimitBytes uint64
	// InitialMemory is what the Pod started with; zero means the present values. The defaults that a running server
	// cannot change safely are derived from it, so that more memory needs no restart.
	InitialMemory Memory
	Tuning        Tuning

	// Parameters are the user's settings, as Check accepts them.
	Parameters map[string]string
	// AdditionalFiles are further option files of the user, content by name. They follow the parameters, in order of
	// their names.
	AdditionalFiles map[string]string
	// Plugins and Components are the declared extensions. Those that CheckPlugin or CheckComponent refuse are left out.
	Plugins, Components []string
}

// TLS names the files of the server's certificate.
type TLS struct {
	CA, Cert, Key string
}

// SemiSync configures semi-synchronous replication. Both sides are off at startup, and both plugins are always loaded.
// Enabling it here only determines what is flushed at a commit.
type SemiSync struct {
	Enabled bool
	// TimeoutMillis is how long a commit waits for acknowledgements before it continues without them. It is at least 1.
	TimeoutMillis int64
	// WaitForReplicaCount is how many acknowledgements a commit needs, at least 1.
	WaitForReplicaCount int
}

// validate returns everything that is wrong with the input itself, apart from the user's settings.
func (in Input) validate() error {
	var errs []error
	fail := func(bad bool, format string, args ...any) {
		if bad {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	fail(in.Server == (flavor.Server{}), "the server's flavor and version are missing")
	fail(in.ServerID == 0, "the server id is 0")
	fail(in.Port == 0, "the port is 0")
	fail(badText(in.ReportHost) || in.ReportHost == "", "the report host %q is empty or has control characters", in.ReportHost)
	fail(badText(in.InstanceName), "the instance name %q has control characters", in.InstanceName)
	for _, p := range []struct{ what, path string }{
		{"data directory", in.DataDir}, {"binary log directory", in.BinlogDir}, {"socket", in.SocketPath},
		{"pid file", in.PidFile}, {"temporary directory", in.TmpDir},
	} {
		fail(!isPath(p.path), "the %s %q is not an absolute path", p.what, p.path)
	}
	fail(in.ErrorLog != "" && !isPath(in.ErrorLog), "the error log %q is not an absolute path", in.ErrorLog)
	if in.TLS != (TLS{}) {
		fail(!isPath(in.TLS.CA) || !isPath(in.TLS.Cert) || !isPath(in.TLS.Key), "TLS needs the absolute paths of CA, certificate and key, got %+v", in.TLS)
	}
	fail(modeSections[in.Mode] == nil, "the replication mode %.40q is not supported", in.Mode)
	if in.Mode == GroupReplication {
		errs = append(errs, in.validateGroup())
	} else {
		fail(in.SemiSync.TimeoutMillis < 1, "the semi-sync timeout is %d ms", in.SemiSync.TimeoutMillis)
		fail(in.SemiSync.WaitForReplicaCount < 1, "semi-sync waits for %d replicas", in.SemiSync.WaitForReplicaCount)
	}
	fail(!slices.Contains(binlogFormats, in.BinlogFormat), "the binary log format %q is not ROW, MIXED or STATEMENT", in.BinlogFormat)
	return errors.Join(errs...)
}

// binlogFormats are the values of Input.BinlogFormat. The first is the default.
var binlogFormats = []string{"", "ROW", "MIXED", "STATEMENT"}

func isPath(p string) bool { return strings.HasPrefix(p, "/") && !badText(p) && len(p) < maxLine/2 }

func (in Input) binlogFormat() string {
	if in.BinlogFormat == "" {
		return "ROW"
	}
	return in.BinlogFormat
}
