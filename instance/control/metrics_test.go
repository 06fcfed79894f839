package control_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// scraped returns the metrics that an instance with this report serves.
func scraped(t *testing.T, r protocol.Report, further ...prometheus.Collector) string {
	t.Helper()
	w := httptest.NewRecorder()
	control.Metrics(&present{report: r}, further...).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if w.Code != http.StatusOK {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	return w.Body.String()
}

func TestMetricsMatchReport(t *testing.T) {
	r := replica()
	set, err := gtid.Parse("aaaaaaaa-0000-0000-0000-000000000001:1-7")
	if err != nil {
		t.Fatal(err)
	}
	r.MySQL.Replication.Received = set
	r.Role.Generation, r.Server.Restarts = 4, 2
	r.Server.ConfigHash, r.Server.WantedConfigHash = "a", "b"
	body := scraped(t, r)
	for _, line := range []string{
		"cnmsql_instance_up 1", "cnmsql_instance_writable 0", `cnmsql_instance_role{role="replica"} 1`, `cnmsql_instance_role{role="primary"} 0`,
		"cnmsql_instance_generation 4", "cnmsql_instance_read_only_primary 0", "cnmsql_instance_lease_held 0", "cnmsql_instance_server_restarts_total 2",
		"cnmsql_instance_replica_unapplied_transactions 7", "cnmsql_instance_provisioning 0",
		"cnmsql_instance_config_outdated 1", "cnmsql_instance_self_fenced 0", "go_goroutines", "process_resident_memory_bytes",
	} {
		if !strings.Contains(body, "\n"+line) {
			t.Errorf("no line %q", line)
		}
	}
}

func TestMetricsOfMariaDB(t *testing.T) {
	r := replica()
	executed, err := gtid.ParseMariaDB("0-1-100")
	received, receivedErr := gtid.ParseMariaDB("0-2-107")
	if err != nil || receivedErr != nil {
		t.Fatal(err, receivedErr)
	}
	r.MySQL.Executed, r.MySQL.Replication.Received = executed, received
	if body := scraped(t, r); !strings.Contains(body, "\ncnmsql_instance_replica_unapplied_transactions 7\n") {
		t.Error(body)
	}
	r.Role.Name, r.Heartbeat = "primary", &protocol.Heartbeat{Passive: true, WaitingMillis: 2000}
	if body := scraped(t, r); !strings.Contains(body, "\ncnmsql_instance_heartbeat_waiting_seconds 2\n") || strings.Contains(body, "heartbeat_failing") {
		t.Error(body)
	}
}

func TestProvisioningIsInMetrics(t *testing.T) {
	r := protocol.Report{Server: protocol.Server{State: protocol.ServerProvisioning}, Provision: &protocol.Provision{Step: protocol.StepCloning}}
	if body := scraped(t, r); !strings.Contains(body, "\ncnmsql_instance_provisioning 1\n") || !strings.Contains(body, "\ncnmsql_instance_up 0\n") {
		t.Error(body)
	}
}

func TestSelfFencingIsInMetrics(t *testing.T) {
	r := replica()
	r.Lease.Fenced = true
	if body := scraped(t, r); !strings.Contains(body, "\ncnmsql_instance_self_fenced 1\n") || !strings.Contains(body, "\ncnmsql_instance_fenced 0\n") {
		t.Error(body)
	}
}

// Dashboards use these names.
func TestReplicaMetricsAlsoHaveLegacyNames(t *testing.T) {
	for _, c := range []struct {
		change func(*protocol.Replication)
		want   []string
	}{
		{func(*protocol.Replication) {}, []string{"slave_io_running 1", "slave_sql_running 1", "seconds_behind_master 7"}},
		{func(m *protocol.Replication) { m.Connected = false }, []string{"slave_io_running 0", "slave_sql_running 1", "seconds_behind_master 7"}},
		{func(m *protocol.Replication) { m.SQLRunning, m.SecondsBehind = false, nil }, []string{"slave_io_running 1", "slave_sql_running 0"}},
	} {
		r := replica()
		m := r.MySQL.Replication
		m.SourceUUID, m.Connected, m.SecondsBehind = "u", true, new(int64(7))
		c.change(m)
		body := scraped(t, r)
		if n := strings.Count(body, "\nmysql_slave_status_"); n != len(c.want) {
			t.Errorf("%d metrics, want %v", n, c.want)
		}
		for _, want := range c.want {
			name, value, _ := strings.Cut(want, " ")
			line := "\nmysql_slave_status_" + name + `{channel_name="",connection_name="",master_host="c-1.ns.svc",master_uuid="u"} ` + value + "\n"
			if !strings.Contains(body, line) {
				t.Errorf("no line%s", line)
			}
		}
	}
}

// broken is a collector that fails.
type broken struct{}

func (broken) Describe(chan<- *prometheus.Desc) {}

func (broken) Collect(ch chan<- prometheus.Metric) {
	d := prometheus.NewDesc("twice", "The same, twice.", nil, nil)
	for range 2 {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, 1)
	}
}

func TestFailingCollectorDoesNotAffectOthers(t *testing.T) {
	if body := scraped(t, replica(), broken{}); !strings.Contains(body, "\ncnmsql_instance_up 1\n") {
		t.Error(body)
	}
}
