package mysqld_test

import (
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"github.com/google/go-cmp/cmp"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestParseLogLine(t *testing.T) {
	for line, want := range map[string]flavor.LogLine{
		"2026-01-02T03:04:05.678901Z 0 [ERROR] [MY-010095] [Server] Failed to access [it]": {
			Level: "Error", Code: "MY-010095", Subsystem: "Server", Message: "Failed to access [it]"},
		"2026-01-02T03:04:05.678901Z 12 [Warning] [MY-1] [InnoDB] ": {Level: "Warning", Code: "MY-1", Subsystem: "InnoDB"},
		"mysqld: Can't open shared library":                         {Message: "mysqld: Can't open shared library"},
		"2026-01-02 0 [ERROR] no code":                              {Message: "2026-01-02 0 [ERROR] no code"},
		"a b [] [] []":                                              {Message: "a b [] [] []"},
		"":                                                          {},
	} {
		if diff := cmp.Diff(want, flavor.Default().Log.Parse(line)); diff != "" {
			t.Errorf("%q:\n%s", line, diff)
		}
	}
}

func FuzzAnyLineIsALogLine(f *testing.F) {
	f.Add("2026-01-02T03:04:05.678901Z 0 [ERROR] [MY-010095] [Server] text")
	f.Add("x y [")
	f.Fuzz(func(t *testing.T, line string) {
		l := flavor.Default().Log.Parse(line)
		if !strings.HasSuffix(line, l.Message) {
			t.Errorf("%q became %+v", line, l)
		}
	})
}

func TestLastErrorIsTheCause(t *testing.T) {
	var logged []string
	s := mysqld.NewServerLog(nil, funcr.New(func(_, args string) { logged = append(logged, args) }, funcr.Options{}))
	s.Take("2026-01-02T03:04:05.678901Z 0 [ERROR] [MY-000067] [Server] unknown variable 'x=1'.")
	s.Take("2026-01-02T03:04:05.678901Z 7 [ERROR] [MY-010584] [Repl] Replica I/O for channel '': Error reconnecting to source.")
	s.Take("2026-01-02T03:04:05.678901Z 0 [ERROR] [MY-010119] [Server] Aborting")
	s.Take("2026-01-02T03:04:05.678901Z 0 [System] [MY-010910] [Server] Shutdown complete")
	if got, want := s.LastError(), "MY-000067 unknown variable 'x=1'."; got != want {
		t.Errorf("last error %q, want %q", got, want)
	}
	if len(logged) != 4 {
		t.Fatalf("logged %q", logged)
	}
	if !strings.Contains(logged[1], `"error"=`) || strings.Contains(logged[2], `"error"=`) {
		t.Errorf("a replication error must be logged as an error, and the abort message must not: %q", logged)
	}
}

// One invalid value of a plugin's option makes the server also report the plugin's other options as unknown.
func TestFirstErrorExplainsFailedStart(t *testing.T) {
	s := mysqld.NewServerLog(nil, logr.Discard())
	s.Take("2026-12-09T21:57:03.000000Z 0 [ERROR] [MY-013129] [Server] of the server before")
	s.Begin()
	for _, line := range []string{
		"2026-12-09T21:57:04.974753Z 0 [ERROR] [MY-000058] [Server] Unknown suffix 'a' used for variable 'innodb-io-capacity' (value 'abc').",
		"2026-12-09T21:57:04.974792Z 0 [ERROR] [MY-010746] [Server] Parsing options for plugin 'InnoDB' failed.",
		"2026-12-09T21:57:04.975211Z 0 [ERROR] [MY-000067] [Server] unknown variable 'innodb-redo-log-capacity=32M'.",
		"2026-12-09T21:57:04.975226Z 0 [ERROR] [MY-010119] [Server] Aborting",
	} {
		s.Take(line)
	}
	if got, want := s.FirstError(), "MY-000058 Unknown suffix 'a' used for variable 'innodb-io-capacity' (value 'abc')."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	s.Forget()
	if got := s.FirstError() + s.LastError(); got != "" {
		t.Errorf("not forgotten: %q", got)
	}
}

// The log of mysqld 9.7 when ibdata1 is missing. Its first lines do not help the user.
func TestTheFirstErrorNamesTheFileThatCannotBeRead(t *testing.T) {
	s := mysqld.NewServerLog(nil, logr.Discard())
	const begins = "2026-12-19T04:48:59.208802Z 1 [ERROR] "
	s.Take(begins + "[MY-012592] [InnoDB] Operating system error number 2 in a file operation.")
	if got, want := s.FirstError(), "MY-012592 Operating system error number 2 in a file operation."; got != want {
		t.Errorf("as long as there is no other: %q, want %q", got, want)
	}
	s.Take(begins + "[MY-012593] [InnoDB] The error means the system cannot find the path specified.")
	s.Take(begins + "[MY-012646] [InnoDB] File ./ibdata1: 'open' returned OS error 71. Cannot continue operation")
	s.Take(begins + "[MY-012981] [InnoDB] Cannot continue operation.")
	if got, want := s.FirstError(), "MY-012646 File ./ibdata1: 'open' returned OS error 71. Cannot continue operation"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestANodeWithoutAsynchronousIOSlotsIsExplained(t *testing.T) {
	s := mysqld.NewServerLog(nil, logr.Discard())
	s.Take("2026-01-02T03:04:05.678901Z 1 [ERROR] [MY-012584] [InnoDB] io_setup() failed with EAGAIN after 5 attempts.")
	s.Take("2026-01-02T03:04:05.678901Z 1 [ERROR] [MY-012954] [InnoDB] Cannot initialize AIO sub-system")
	for _, want := range []string{"MY-012584 io_setup()", "fs.aio-max-nr", "innodb_use_native_aio"} {
		if !strings.Contains(s.FirstError(), want) {
			t.Errorf("%q lacks %q", s.FirstError(), want)
		}
	}
}
