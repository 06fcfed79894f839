package control_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/protocol"
)

// scrape is what /metrics answers for a report.
func scrape(t *testing.T, r protocol.Report) string {
	t.Helper()
	w := httptest.NewRecorder()
	control.Metrics(&present{report: r}).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", http.NoBody))
	if w.Code != http.StatusOK {
		t.Fatalf("status %d: %s", w.Code, w.Body)
	}
	return w.Body.String()
}

// Volumes are exported even while the server is down, because a full one may be the cause.
func TestVolumesAreInTheMetricsAlsoWithoutAServer(t *testing.T) {
	running := replica()
	running.Volumes = []protocol.Volume{
		{Name: protocol.VolumeData, SizeBytes: 10 << 30, AvailableBytes: 4 << 30},
		{Name: protocol.VolumeBinlog, SizeBytes: 1 << 30, AvailableBytes: 0, Full: true},
	}
	stopped := running
	stopped.Server, stopped.MySQL = protocol.Server{State: protocol.ServerFenced}, nil
	for name, r := range map[string]protocol.Report{"a server that runs": running, "one that is stopped": stopped} {
		text := scrape(t, r)
		for _, line := range []string{
			`cnmsql_instance_volume_size_bytes{volume="data"} 1.073741824e+10`, `cnmsql_instance_volume_available_bytes{volume="data"} 4.294967296e+09`,
			`cnmsql_instance_volume_size_bytes{volume="binlog"} 1.073741824e+09`, `cnmsql_instance_volume_available_bytes{volume="binlog"} 0`,
		} {
			if !strings.Contains(text, "\n"+line+"\n") {
				t.Errorf("%s: no line %q", name, line)
			}
		}
	}
	if text := scrape(t, replica()); strings.Contains(text, "cnmsql_instance_volume_") {
		t.Error("an unreadable volume is exported")
	}
}

// An unknown value is omitted, not exported as zero.
func TestHeartbeatMetricsDependOnRole(t *testing.T) {
	behind := replica()
	behind.Heartbeat = &protocol.Heartbeat{LagMillis: new(int64(1500))}
	unknown := replica()
	unknown.Heartbeat = &protocol.Heartbeat{}
	stamping := primary()
	stamping.Heartbeat = &protocol.Heartbeat{WaitingMillis: 2500, StampError: "no space left"}
	const lag, waiting, failing = "cnmsql_replication_lag_seconds", "cnmsql_instance_heartbeat_waiting_seconds", "cnmsql_instance_heartbeat_failing"
	for _, tc := range []struct {
		name   string
		report protocol.Report
		has    []string
		lacks  []string
	}{
		{"a replica", behind, []string{lag + " 1.5"}, []string{waiting, failing}},
		{"a replica that does not know", unknown, nil, []string{lag, waiting, failing}},
		{"a primary", stamping, []string{waiting + " 2.5", failing + " 1"}, []string{lag}},
		{"without a heartbeat", replica(), nil, []string{lag, waiting, failing}},
	} {
		text := scrape(t, tc.report)
		for _, line := range tc.has {
			if !strings.Contains(text, "\n"+line+"\n") {
				t.Errorf("%s: no line %q", tc.name, line)
			}
		}
		for _, name := range tc.lacks {
			if strings.Contains(text, "\n"+name+" ") {
				t.Errorf("%s: %s is told", tc.name, name)
			}
		}
	}
}
