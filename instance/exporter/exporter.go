package exporter

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"

	"cnmsql.co/operator/instance/flavor"
)

// DefaultDeadline is how long the server has to answer all statements of a scrape. Prometheus waits 10 s by default, and
// what does not need the server is to be served after that.
const DefaultDeadline = 3 * time.Second

// Server is whom to ask; see mysql.Server.
type Server interface {
	// Ask runs a statement and hands over its rows. The values are good until row returns.
	Ask(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error
	// EndScrapes ends what Ask has left behind in the server, and returns how many sessions are left nevertheless.
	EndScrapes(ctx context.Context) (left int, err error)
}

// Options are what an Exporter works with.
type Options struct {
	Server Server
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Heartbeat tells that there is a heartbeat to read; nil for never.
	Heartbeat func() bool
	// Configured tells one configuration of the running server from another: what changes seldom is read anew when it does, and
	// once a minute. The value is comparable.
	Configured func() any
	// OnlyUp reports whether to leave out every metric but mysql_up; nil for never.
	OnlyUp func() bool
	// Deadline replaces DefaultDeadline.
	Deadline time.Duration
	Log      logr.Logger
}

// Exporter is a prometheus.Collector of what the server tells of itself.
type Exporter struct {
	o Options

	scraping sync.Mutex // held during a scrape
	// cut tells that the last scrape was not over at its deadline: a statement of it may go on.
	cut bool
	// known are the series by what the server calls them, for each collector.
	known map[string]map[string]*series
	// kept is what collectors have read that are asked seldom, of the server as it was configured then.
	kept       map[string]kept
	configured any
}

// kept are the metrics of a collector, and when they were read.
type kept struct {
	at      time.Time
	metrics []prometheus.Metric
}

// seldom is how long the metrics of a collector are kept that is asked seldom.
const seldom = time.Minute

// New makes an Exporter.
func New(o Options) *Exporter {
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

// Describe implements prometheus.Collector. Which metrics there are only the server knows.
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

// prepare makes sure that nothing is left of the last scrape, and that the server answers.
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

// run asks for what one collector wants to know.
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
	reading := c.read(&sink{dialect: e.o.Dialect, take: take, known: e.known[c.name]})
	err := e.o.Server.Ask(ctx, c.query, reading.row)
	if err == nil && reading.end != nil {
		reading.end()
	}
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

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
