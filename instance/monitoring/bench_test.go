package monitoring_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// discarded is a ResponseWriter that discards the body.
type discarded struct{ header http.Header }

func (d discarded) Header() http.Header       { return d.header }
func (discarded) WriteHeader(int)             {}
func (discarded) Write(b []byte) (int, error) { return len(b), nil }

// BenchmarkScrape measures a full scrape of a replica, each collector, and mysqld_exporter doing the same. It also
// reports the CPU time of this process and of the server. It needs a real server: CNMSQL_MYSQL_ROOT=$(e2e/lab/lab
// mysql-root) make bench.
func BenchmarkScrape(b *testing.B) {
	_, replica := pair(b)
	b.Run("whole", func(b *testing.B) {
		h := of(replica, monitoring.ExporterOptions{})
		expectLines(b, scrape(b, h), "mysql_up 1")
		mysqltest.Measure(b, func() { h.ServeHTTP(discarded{http.Header{}}, httptest.NewRequest(http.MethodGet, "/metrics", nil)) }, replica)
	})
	gathered := func(name string, c prometheus.Collector) {
		b.Run(name, func(b *testing.B) {
			registry := prometheus.NewRegistry()
			registry.MustRegister(c)
			mysqltest.Measure(b, func() {
				_, err := registry.Gather()
				must(b, err)
			}, replica)
		})
	}
	e := monitoring.NewExporter(monitoring.ExporterOptions{Server: replica.SQL, Heartbeat: func() bool { return true }})
	gathered("all", e)
	for _, one := range monitoring.Singles(e) {
		gathered(one.Name, one)
	}
	gathered("mysqld_exporter", reference(b, replica))
}
