package monitoring_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
	driver "github.com/go-sql-driver/mysql"
	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/mysqld_exporter/collector"

	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// reference returns mysqld_exporter's collector for a server.
func reference(t testing.TB, s *mysqltest.Server) prometheus.Collector {
	t.Helper()
	// Its collectors take their settings from flags: those of an empty command line are the defaults.
	_, err := kingpin.CommandLine.Parse(nil)
	must(t, err)
	c := driver.NewConfig()
	c.Net, c.Addr, c.User, c.Passwd = "unix", s.Socket, mysqltest.Accounts.Control.User, mysqltest.Accounts.Control.Password
	c.Params = map[string]string{"time_zone": "'+00:00'"}
	return collector.New(t.Context(), c.FormatDSN(), []collector.Scraper{
		collector.ScrapeGlobalStatus{}, collector.ScrapeGlobalVariables{}, collector.ScrapeSlaveStatus{},
		collector.ScrapeBinlogSize{}, collector.ScrapeInnodbMetrics{}, collector.ScrapeHeartbeat{},
	}, slog.New(slog.DiscardHandler))
}

// shape returns a collector's series with their types, and with their values if those are constant.
func shape(t *testing.T, c prometheus.Collector) map[string]float64 {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(c)
	families, err := registry.Gather()
	must(t, err)
	all := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			name := []string{f.GetName(), f.GetType().String()}
			for _, l := range m.GetLabel() {
				name = append(name, l.GetName()+"="+l.GetValue())
			}
			value := 0.0
			if strings.HasPrefix(f.GetName(), "mysql_global_variables_") {
				value = m.GetGauge().GetValue()
			}
			all[strings.Join(name, " ")] = value
		}
	}
	delete(all, "mysql_exporter_collector_duration_seconds GAUGE collector=connection")
	return all
}

func theSeriesAreThoseOfMysqldExporter(t *testing.T, servers ...*mysqltest.Server) {
	for _, s := range servers {
		ours := monitoring.NewExporter(monitoring.ExporterOptions{Server: s.SQL, Heartbeat: func() bool { return true }})
		if diff := cmp.Diff(shape(t, reference(t, s)), shape(t, ours)); diff != "" {
			t.Errorf("%s (-mysqld_exporter +ours):\n%s", s.Name, diff)
		}
	}
}
