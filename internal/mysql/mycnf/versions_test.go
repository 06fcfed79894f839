package mycnf_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/mycnf"
)

// optionTable returns the rows of testdata/options.txt by option, and the series of each column.
func optionTable(t *testing.T) (rows map[string][]string, series []string) {
	t.Helper()
	text, err := os.ReadFile("testdata/options.txt")
	if err != nil {
		t.Fatal(err)
	}
	rows = map[string][]string{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		switch {
		case len(fields) > 2 && fields[1] == "option":
			series = fields[2:]
		case fields[0] != "#":
			rows[fields[0]] = fields[1:]
		}
	}
	for name, row := range rows {
		if len(row) != len(series) || slices.ContainsFunc(row, func(v string) bool { return v != "yes" && v != "no" }) {
			t.Fatalf("%s: %q for %q", name, row, series)
		}
	}
	return rows, series
}

// A server does not start with an unknown option. Each part of the file is checked for the first and the last supported
// version of each series.
func TestNoSeriesGetsAnOptionThatItsServersDoNotKnow(t *testing.T) {
	rows, series := optionTable(t)
	versions := map[string][]string{"8.0.26": {"8.0.26", "8.0.45"}, "8.4": {"8.4.0", "8.4.9-9"}, "9.7": {"9.7.0", "9.7.4"}}
	parts := map[string][]func(*mycnf.Input){
		"plain":         nil,
		"semi-sync":     {semiSync},
		"memory":        {func(in *mycnf.Input) { in.MemoryLimitBytes = 64 << 30 }},
		"no TLS":        {func(in *mycnf.Input) { in.TLS = mycnf.TLS{} }},
		"binlog format": {func(in *mycnf.Input) { in.BinlogFormat = "MIXED" }},
		"error log":     {func(in *mycnf.Input) { in.ErrorLog = "/var/log/error" }},
	}
	written := map[string]bool{}
	for n, s := range series {
		if len(versions[s]) == 0 {
			t.Errorf("no version of %s is tried", s)
		}
		for _, version := range versions[s] {
			for part, changes := range parts {
				for option := range read(t, render(t, healthy(t, version, changes...))) {
					written[option] = true
					if row, known := rows[option]; !known {
						t.Errorf("%s is not in testdata/options.txt: look up which servers know it", option)
					} else if row[n] != "yes" {
						t.Errorf("%s, %s: %s keeps it from starting", version, part, option)
					}
				}
			}
		}
	}
	for option := range rows {
		if !written[option] {
			t.Errorf("%s is in testdata/options.txt and never written", option)
		}
	}
}

func TestOptionTableMatchesRealServer(t *testing.T) {
	t.Parallel()
	rows, series := optionTable(t)
	s := newRealServer(t, semiSync)
	column := slices.IndexFunc(series, func(series string) bool { return strings.HasPrefix(s.in.Server.Version.String()+".", series+".") })
	if column < 0 {
		t.Skipf("the table has no column for %s", s.in.Server.Version)
	}
	for option, row := range rows {
		cmd, stderr := s.mysqld(t, "--validate-config", "--"+option+"=0")
		_ = cmd.Run() // the server may reject the value, which does not matter
		unknown := strings.Contains(stderr.String(), "unknown variable '"+option+"=0'")
		if unknown != (row[column] == "no") {
			t.Errorf("%s: the table says %s\n%s", option, row[column], stderr)
		}
	}
}
