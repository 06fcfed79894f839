package flavor_test

import (
	"errors"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestSupportedMariaDBVersions(t *testing.T) {
	for version, supported := range map[string]bool{
		"5.5.68": false, "10.6.20": false, "10.11.8": false, "10.11.9": true, "11.2.6": false, "11.4.2": false, "11.4.3": true,
		"11.7.2": false, "11.8.1": true, "12.0.2": true,
	} {
		s, err := flavor.Detect(version + "-MariaDB-log")
		if errors.Is(err, flavor.ErrNotSupported) == supported || supported && s.Untested() != (version == "12.0.2") {
			t.Errorf("%s: %v, untested: %t", version, err, s.Untested())
		}
	}
	for _, image := range []string{"mariadb:10", "mariadb:10.11", "mariadb:11", "mariadb:11.4-noble", "quay.io/x/mariadb:11.8.3-ubi9"} {
		if s, err := flavor.ForImage(image); err != nil || s.Flavor != flavor.MariaDB || s.Untested() {
			t.Errorf("%s: %+v, %v", image, s, err)
		}
	}
	for _, image := range []string{"mariadb", "mariadb:lts", "mariadb:2026.1"} {
		if _, err := flavor.ForImage(image); !errors.Is(err, flavor.ErrUnknownVersion) || flavor.DialectOfImage(image).Name != "MariaDB" {
			t.Errorf("%s: %v", image, err)
		}
	}
}

func TestMariaDBTakesDataOfItsOwnAndEarlierSeries(t *testing.T) {
	for _, c := range []struct{ data, next, says string }{
		{"10.11.9-MariaDB", "11.8.2-MariaDB", ""},
		{"11.8.9-MariaDB", "11.8.2-MariaDB", ""},
		{"11.8.2-MariaDB", "11.4.9-MariaDB", "use 11.8 or newer"},
		{"8.4.3", "11.8.2-MariaDB", "use a MySQL image"},
		{"10.11.9-MariaDB", "26.7.0", "use a MariaDB image"},
	} {
		if got := server(t, c.next).OnDataOf(server(t, c.data)); (got == "") != (c.says == "") || !strings.Contains(got, c.says) {
			t.Errorf("%s on the data of %s: %q, want %q", c.next, c.data, got, c.says)
		}
	}
}

func TestMariaDBLogLinesAreParsed(t *testing.T) {
	const at = "2026-01-02  3:04:05 0 "
	log := server(t, "11.8.9-MariaDB").Dialect().Log
	for line, want := range map[string]flavor.LogLine{
		at + "[Note] InnoDB: Buffer pool(s) load completed":      {"Note", "", "InnoDB", "Buffer pool(s) load completed"},
		"2026-01-02 13:04:05 12 [Warning] Aborted connection":    {"Warning", "", "Server", "Aborted connection"},
		at + "[ERROR] Buffered error: Unknown suffix 'a'":        {"Error", "", "Server", "Unknown suffix 'a'"},
		at + "[ERROR] Aborting":                                  {"Error", log.FollowUps[0], "Server", "Aborting"},
		at + "[ERROR] InnoDB: Operating system error number 13.": {"Error", log.Preambles[0], "InnoDB", "Operating system error number 13."},
		at + "[ERROR] Slave I/O: error connecting to master":     {"Error", "", log.ReplicationSubsystem, "Slave I/O: error connecting to master"},
		"ERROR: 1146  Table 'a.b' doesn't exist":                 {"Error", "1146", "Server", "Table 'a.b' doesn't exist"},
		"Version: '11.8.9-MariaDB'":                              {Message: "Version: '11.8.9-MariaDB'"},
		"":                                                       {},
	} {
		if got := log.Parse(line); got != want {
			t.Errorf("%q: %+v, want %+v", line, got, want)
		}
	}
}
