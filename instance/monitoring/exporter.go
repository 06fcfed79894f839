package monitoring

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// DefaultDeadline bounds all statements of a scrape. Prometheus waits 10 s by default, and the metrics that do not need
// the server must still be served in that time.
const DefaultDeadline = 3 * time.Second

// Server is the server to query; see mysql.Server.
type Server interface {
	// Ask runs a query and calls row for each row. The values are valid until row returns.
	Ask(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error
	// EndScrapes kills the sessions that Ask left in the server, and returns how many remain.
	EndScrapes(ctx context.Context) (left int, err error)
}

// ExporterOptions configures an Exporter.
type ExporterOptions struct {
	Server Server
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// BinlogDir has the server's binary logs. Without it each scrape runs SHOW BINARY LOGS, which can stall commits.
	BinlogDir string
	// Heartbeat reports whether there is a heartbeat to read. Nil means never.
	Heartbeat func() bool
	// Configured returns a comparable value that identifies the running server's configuration. Values that rarely
	// change are reread when it changes, and once a minute.
	Configured func() any
	// OnlyUp reports whether to leave out every metric but mysql_up; nil for never.
	OnlyUp func() bool
	// Deadline replaces DefaultDeadline.
	Deadline time.Duration
	Log      logr.Logger
}

// Exporter is a prometheus.Collector of the server's own metrics.
type Exporter struct {
	o ExporterOptions

	scraping sync.Mutex // held during a scrape
	// cut is true if the last scrape timed out, so one of its statements may still be running.
	cut bool
	// known caches the series by collector and by the server's name for the value.
	known map[string]map[string]*series
	// kept caches the results of the collectors that run rarely, for the server's configuration at that time.
	kept       map[string]kept
	configured any
	binlogs    binlogMeter
}

// kept are the metrics of a collector, and when they were read.
type kept struct {
	at      time.Time
	metrics []prometheus.Metric
}

// seldom is how long the results of a rarely run collector are cached.
const seldom = time.Minute

// NewExporter returns an Exporter.
func NewExporter(o ExporterOptions) *Exporter {
	o.Deadline, o.Dialect = cmp.Or(o.Deadline, DefaultDeadline), o.Dialect.OrDefault()
	if o.Configured == nil {
		o.Configured = func() any { return nil }
	}
	return &Exporter{o: o, known: map[string]map[string]*series{}, kept: map[string]kept{}}
}

var (
	up       = prometheus.NewDesc("mysql_up", "Whether the MySQL server is up.", nil, nil)
	success  = prometheus.NewDesc("mysql_exporter_collector_success", "Whether a collector succeeded.", []string{"collector"}, nil)
	duration = prometheus.NewDesc("mysql_exporter_collector_duration_seconds", "Duration of the collector's last run, in seconds.", []string{"collector"}, nil)
)

// Describe implements prometheus.Collector. It describes nothing, because the metrics depend on the server.
func (*Exporter) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (e *Exporter) Collect(ch chan<- prometheus.Metric) {
	e.scraping.Lock()
	defer e.scraping.Unlock()
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), e.o.Deadline)
	defer cancel()
	if err := e.prepare(ctx); err != nil {
		e.o.Log.V(1).Info("skipping the mysqld metrics", "reason", err.Error())
		ch <- prometheus.MustNewConstMetric(up, prometheus.GaugeValue, 0)
		e.cut = e.cut || time.Since(began) >= e.o.Deadline
		return
	}
	ch <- prometheus.MustNewConstMetric(up, prometheus.GaugeValue, 1)
	if e.o.OnlyUp != nil && e.o.OnlyUp() {
		return
	}
	if now := e.o.Configured(); now != e.configured {
		clear(e.kept)
		e.configured = now
	}
	for _, c := range collectors(e.o.Dialect.Metrics) {
		if c.query == "" || c.heartbeat && (e.o.Heartbeat == nil || !e.o.Heartbeat()) {
			continue
		}
		if k, is := e.kept[c.name]; is && time.Since(k.at) < seldom {
			for _, m := range k.metrics {
				ch <- m
			}
			continue
		}
		e.run(ctx, c, ch)
	}
	e.cut = time.Since(began) >= e.o.Deadline
}

// prepare checks that no session of the last scrape remains, and that the server responds.
func (e *Exporter) prepare(ctx context.Context) error {
	if e.cut {
		left, err := e.o.Server.EndScrapes(ctx)
		if err != nil {
			return fmt.Errorf("killing the sessions of the last scrape: %w", err)
		}
		if left > 0 {
			return fmt.Errorf("%d sessions of the last scrape are still running", left)
		}
		e.cut = false
	}
	return e.o.Server.Ask(ctx, e.o.Dialect.Metrics.Ping, func([]string, []sql.RawBytes) {})
}

// run runs one collector.
func (e *Exporter) run(ctx context.Context, c collector, ch chan<- prometheus.Metric) {
	began := time.Now()
	if e.known[c.name] == nil {
		e.known[c.name] = map[string]*series{}
	}
	var all []prometheus.Metric
	take := func(m prometheus.Metric) {
		ch <- m
		if c.seldom {
			all = append(all, m)
		}
	}
	err := e.read(ctx, c, &sink{dialect: e.o.Dialect, take: take, known: e.known[c.name]})
	if err != nil {
		e.o.Log.V(1).Info("a collector failed", "collector", c.name, "reason", err.Error())
	}
	label := "collect." + c.name
	take(prometheus.MustNewConstMetric(success, prometheus.GaugeValue, truth(err == nil), label))
	take(prometheus.MustNewConstMetric(duration, prometheus.GaugeValue, time.Since(began).Seconds(), label))
	if c.seldom && err == nil {
		e.kept[c.name] = kept{began, all}
	}
}

// read passes the values of a collector to a sink.
func (e *Exporter) read(ctx context.Context, c collector, s *sink) error {
	if c.name == binlogCollector && e.o.BinlogDir != "" {
		return e.binlogs.collect(ctx, e.o.BinlogDir, s)
	}
	reading := c.read(s)
	err := e.o.Server.Ask(ctx, c.query, reading.row)
	if err == nil && reading.end != nil {
		reading.end()
	}
	return err
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
