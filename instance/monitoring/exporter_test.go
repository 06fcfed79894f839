package monitoring_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/internal/protocol"
)

// fakeServer returns scripted results.
type fakeServer struct {
	err   error // of every statement
	hangs bool  // until the scrape times out
	left  int   // the result of EndScrapes
	asked []string
	ended int                   // how often EndScrapes was called
	rows  map[string][][]string // by statement prefix
}

func (f *fakeServer) Ask(ctx context.Context, query string, row func([]string, []sql.RawBytes)) error {
	f.asked = append(f.asked, query)
	if f.hangs {
		<-ctx.Done()
		return ctx.Err()
	}
	if f.err != nil {
		return f.err
	}
	for begin, rows := range f.rows {
		for _, r := range rows {
			if strings.HasPrefix(query, begin) {
				row(make([]string, len(r)), raw(r))
			}
		}
	}
	return nil
}

func raw(texts []string) []sql.RawBytes {
	all := make([]sql.RawBytes, len(texts))
	for i, text := range texts {
		all[i] = sql.RawBytes(text)
	}
	return all
}

func (f *fakeServer) EndScrapes(context.Context) (int, error) {
	f.ended++
	return f.left, nil
}

// instance is a manager's report.
type instance struct{}

func (instance) Report() protocol.Report { return protocol.Report{Instance: "c-1"} }

// serve is the instance's endpoint with the metrics of a server.
func serve(s monitoring.Server, log logr.Logger) http.Handler {
	return endpoint(monitoring.NewExporter(monitoring.ExporterOptions{Server: s, Deadline: 200 * time.Millisecond, Log: log}))
}

func endpoint(e *monitoring.Exporter) http.Handler { return control.Metrics(instance{}, e) }

// scrape returns the endpoint's response, which must be successful whatever the server does.
func scrape(t testing.TB, h http.Handler) string {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if w.Code != http.StatusOK {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	return w.Body.String()
}

// expectLines looks for lines of a scrape.
func expectLines(t testing.TB, body string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if !strings.Contains(body, "\n"+line+"\n") {
			t.Errorf("no line %q", line)
		}
	}
}

func TestUnreachableServerLosesOnlyItsOwnMetrics(t *testing.T) {
	for name, f := range map[string]*fakeServer{
		"one that is not there":    {err: errors.New("no such file")},
		"one that does not answer": {hangs: true},
	} {
		t.Run(name, func(t *testing.T) {
			h := serve(f, logr.Discard())
			for range 2 {
				expectLines(t, scrape(t, h), "mysql_up 0", "cnmsql_instance_up 0")
			}
		})
	}
}

func TestScrapeOfAHungServerEndsAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		scrape(t, serve(&fakeServer{hangs: true}, logr.Discard()))
		if took := time.Since(began); took > time.Second {
			t.Errorf("the scrape took %v", took)
		}
	})
}

func TestHeartbeatIsScrapedOnlyIfEnabled(t *testing.T) {
	for _, is := range []bool{true, false} {
		f := &fakeServer{rows: map[string][][]string{"SHOW GLOBAL STATUS": {{"Threads_running", "3"}}}}
		body := scrape(t, endpoint(monitoring.NewExporter(monitoring.ExporterOptions{Server: f, Heartbeat: func() bool { return is }, Log: logr.Discard()})))
		expectLines(t, body, "mysql_up 1", "mysql_global_status_threads_running 3", `mysql_exporter_collector_success{collector="collect.global_status"} 1`)
		if got := strings.Contains(strings.Join(f.asked, "\n"), "heartbeat.heartbeat"); got != is {
			t.Errorf("enabled %v, asked %v", is, f.asked)
		}
	}
}

// Alerts use the heartbeat's age, and a former primary's row stays forever.
func TestTheHeartbeatIsThatOfTheLatestPrimary(t *testing.T) {
	f := &fakeServer{rows: map[string][][]string{"SELECT server_id": {
		{"1", "1000.5", "100.25"}, {"3", "1000.5", "999.5"}, {"2", "1000.5", "500"},
	}}}
	body := scrape(t, endpoint(monitoring.NewExporter(monitoring.ExporterOptions{Server: f, Heartbeat: func() bool { return true }, Log: logr.Discard()})))
	expectLines(t, body, `mysql_heartbeat_now_timestamp_seconds{server_id="3"} 1000.5`, `mysql_heartbeat_stored_timestamp_seconds{server_id="3"} 999.5`)
	if n := strings.Count(body, "\nmysql_heartbeat_stored_timestamp_seconds{"); n != 1 {
		t.Errorf("%d primaries have a heartbeat", n)
	}
}

// Variables are most of the server's output, and change only when the user or the manager sets them.
func TestVariablesAreRereadEachMinuteAndOnReconfiguration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const line = "mysql_global_variables_max_connections 100"
		f := &fakeServer{rows: map[string][][]string{"SHOW GLOBAL VARIABLES": {{"max_connections", "100"}}}}
		configured := 1
		h := endpoint(monitoring.NewExporter(monitoring.ExporterOptions{Server: f, Configured: func() any { return configured }, Log: logr.Discard()}))
		asked := func() (n int) {
			expectLines(t, scrape(t, h), line, `mysql_exporter_collector_success{collector="collect.global_variables"} 1`)
			for _, q := range f.asked {
				n += strings.Count(q, "VARIABLES")
			}
			return n
		}
		for n, after := range []time.Duration{0, 59 * time.Second, 2 * time.Second, 59 * time.Second} {
			time.Sleep(after)
			if got, want := asked(), 1+n/2; got != want {
				t.Errorf("after scrape %d the variables were queried %d times, want %d", n+1, got, want)
			}
		}
		configured++
		if got := asked(); got != 3 {
			t.Errorf("after a change the variables were queried %d times, want 3", got)
		}
	})
}

// Otherwise a server that hangs for an hour would have a hundred waiting sessions, and no connection left for the
// manager.
func TestNoScrapeStartsWhileOldSessionsRemain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeServer{hangs: true, left: 1}
		h := serve(f, logr.Discard())
		scrape(t, h)
		if len(f.asked) == 0 || f.ended != 0 {
			t.Fatalf("the first scrape ran %v and called EndScrapes %d times", f.asked, f.ended)
		}
		before := len(f.asked)
		for range 3 {
			expectLines(t, scrape(t, h), "mysql_up 0", "cnmsql_instance_up 0")
		}
		if len(f.asked) != before || f.ended != 3 {
			t.Errorf("ran %v and called EndScrapes %d times", f.asked[before:], f.ended)
		}
		f.left, f.hangs = 0, false
		expectLines(t, scrape(t, h), "mysql_up 1")
		scrape(t, h)
		if f.ended != 4 {
			t.Errorf("EndScrapes was called %d times", f.ended)
		}
	})
}

func TestNothingIsLoggedByDefault(t *testing.T) {
	for verbosity, says := range []bool{false, true} {
		var b bytes.Buffer
		log := funcr.New(func(prefix, args string) { fmt.Fprintln(&b, prefix, args) }, funcr.Options{Verbosity: verbosity})
		scrape(t, serve(&fakeServer{err: errors.New("no such file")}, log))
		if got := b.Len() > 0; got != says {
			t.Errorf("verbosity %d: the log: %q", verbosity, b.String())
		}
	}
}

func TestWhatCountsAsANumber(t *testing.T) {
	for text, want := range map[string]float64{
		"0": 0, "42": 42, "-1": -1, "0.25": 0.25, "18446744073709551615": 18446744073709551615, "1e+06": 1e6,
		"ON": 1, "Yes": 1, "OFF": 0, "No": 0, "Connecting": 0, "DISABLED": 0,
		"Jan  2 03:04:05 2026 GMT": 1767323045, "2026-01-02 03:04:05": 1767323045,
	} {
		if got, ok := monitoring.Number([]byte(text)); !ok || got != want {
			t.Errorf("%q is %v, %v, want %v", text, got, ok, want)
		}
	}
	for _, text := range []string{"", "9.7.4-2", "127.0.0.1", "binlog.000001", "inf", "NaN", "0-1", "/tmp", "a:b:c"} {
		if got, ok := monitoring.Number([]byte(text)); ok {
			t.Errorf("%q is %v", text, got)
		}
	}
}
