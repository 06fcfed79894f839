package mysql_test

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/google/go-cmp/cmp"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func TestReplicationHeartbeatAge(t *testing.T) {
	start := time.Now()
	for _, c := range []struct {
		name   string
		micros string
		want   int64
	}{
		{"is the server's figure", "1500999", 1500},
		{"is -1 when there never was one", mysql.Never, -1},
		{"is zero right after it", "0", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := new(mysql.Age).Of(c.micros, "1", start)
			if err != nil || got != c.want {
				t.Errorf("got %d, %v, want %d", got, err, c.want)
			}
		})
	}
}

func TestHeartbeatAgeGrowsWhenClockIsSetBack(t *testing.T) {
	start := time.Now()
	var a mysql.Age
	at := func(after time.Duration, micros, mark string) int64 {
		t.Helper()
		got, err := a.Of(micros, mark, start.Add(after))
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	at(0, "1000000", "beat 7")
	// The clock goes back an hour: the last heartbeat now lies in the future.
	if got := at(10*time.Second, "-3590000000", "beat 7"); got != 10_000 {
		t.Errorf("a source without a heartbeat for 10 s has age %d ms", got)
	}
	if got := at(11*time.Second, "-3600000000", "beat 8"); got != 0 {
		t.Errorf("a source that just sent a heartbeat has age %d ms", got)
	}
}

func TestNonNumericAgeIsAnError(t *testing.T) {
	if _, err := new(mysql.Age).Of("", "", time.Now()); err == nil {
		t.Error("no error")
	}
}

func TestASyntaxErrorDoesNotQuoteTheStatement(t *testing.T) {
	err := mysql.Withheld(&driver.MySQLError{Number: 1064, Message: "near 'IDENTIFIED BY 'secret''"})
	if strings.Contains(err.Error(), "secret") {
		t.Error(err)
	}
	other := &driver.MySQLError{Number: 1290, Message: "read-only"}
	if got := mysql.Withheld(other); !errors.Is(got, other) {
		t.Errorf("another error became %v", got)
	}
}

// A value that cannot be parsed is an error. Above all, it must not make the server look writable.
func TestAFactThatCannotBeReadIsAnError(t *testing.T) {
	good := map[string]string{"uuid": "u", "ro": "1", "sro": "1", "offline": "0", "executed": "", "purged": ""}
	if m, err := mysql.Globals(good); err != nil || !m.ReadOnly || !m.SuperReadOnly || m.Offline {
		t.Fatalf("%+v, %v", m, err)
	}
	for column, values := range map[string][]string{
		"uuid": {""}, "executed": {"no set"}, "purged": {"no set"},
		"ro": {"", "NULL", "2", "false"}, "sro": {"", "NO_LOCK", "false"}, "offline": {"", "2"},
	} {
		for _, value := range values {
			bad := maps.Clone(good)
			bad[column] = value
			if m, err := mysql.Globals(bad); err == nil || m != nil {
				t.Errorf("%s %q gave %+v, %v", column, value, m, err)
			}
		}
		absent := maps.Clone(good)
		delete(absent, column)
		if m, err := mysql.Globals(absent); err == nil && column != "executed" && column != "purged" { // an empty set is valid
			t.Errorf("without %s: %+v", column, m)
		}
	}
	for _, text := range []string{"0", "OFF"} {
		open := maps.Clone(good)
		open["ro"], open["sro"] = text, text
		if m, err := mysql.Globals(open); err != nil || !m.Writable() {
			t.Errorf("read_only %s: %+v, %v", text, m, err)
		}
	}
	for _, text := range []string{"ON", "NO_LOCK", "NO_LOCK_NO_ADMIN"} {
		closed := maps.Clone(good)
		closed["ro"], closed["sro"] = text, "OFF"
		if m, err := mysql.Globals(closed); err != nil || m.Writable() {
			t.Errorf("read_only %s: %+v, %v", text, m, err)
		}
	}
}

func TestUnknownThreadStateIsAnError(t *testing.T) {
	for text, want := range map[string]bool{"Yes": true, "Connecting": true, "No": false} {
		if got, err := mysql.Runs(text); err != nil || got != want {
			t.Errorf("%s: %t, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "no", "Unknown"} {
		if got, err := mysql.Runs(text); err == nil || got {
			t.Errorf("%q: %t, %v", text, got, err)
		}
	}
}

func TestSemiSyncIsParsedFromAvailableVariables(t *testing.T) {
	server, err := flavor.Detect("9.7.4")
	if err != nil {
		t.Fatal(err)
	}
	got, err := mysql.SemiSyncOf(server.SemiSync, nil, nil)
	if diff := cmp.Diff(protocol.SemiSync{SourceMissing: true, ReplicaMissing: true}, got); diff != "" || err != nil {
		t.Errorf("without plugins: %v\n%s", err, diff)
	}
	variables := map[string]string{"rpl_semi_sync_source_enabled": "ON", "rpl_semi_sync_replica_enabled": "OFF", "rpl_semi_sync_source_wait_for_replica_count": "2"}
	status := map[string]string{"Rpl_semi_sync_source_status": "ON", "Rpl_semi_sync_source_clients": "3", "Rpl_semi_sync_source_wait_sessions": "4", "Rpl_semi_sync_replica_status": "OFF"}
	got, err = mysql.SemiSyncOf(server.SemiSync, variables, status)
	want := protocol.SemiSync{SourceEnabled: true, SourceActive: true, Clients: 3, WaitFor: 2, Waiting: 4}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v\n%s", err, diff)
	}
	// An unparsable number is not treated as zero.
	variables["rpl_semi_sync_source_wait_for_replica_count"] = "many"
	if got, err := mysql.SemiSyncOf(server.SemiSync, variables, status); err == nil || !strings.Contains(err.Error(), "wait_for_replica_count") {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestMissingServerFailsWithinTimeout(t *testing.T) {
	s := mysql.Open(mysql.Options{Socket: filepath.Join(t.TempDir(), "no.sock"), User: "x"})
	defer s.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	err := s.WaitReady(ctx)
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "no such file") {
		t.Errorf("waiting for a server that is not there: %v", err)
	}
	if _, err := s.Read(t.Context()); err == nil {
		t.Error("facts of a server that is not there")
	}
}

func TestUnreadablePasswordIsReported(t *testing.T) {
	s := mysql.Open(mysql.Options{Socket: filepath.Join(t.TempDir(), "no.sock"), User: "x", Password: func() (string, error) {
		return "", errors.New("no such secret")
	}})
	defer s.Close()
	if err := s.Ping(t.Context()); err == nil || !strings.Contains(err.Error(), "no such secret") {
		t.Error(err)
	}
}
