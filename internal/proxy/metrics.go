package proxy

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

type metrics struct {
	registry                  *prometheus.Registry
	sessions, held, available prometheus.Gauge
	moved                     prometheus.Counter
	closed                    *prometheus.CounterVec
	holds                     prometheus.Histogram
}

func newMetrics() *metrics {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	with := promauto.With(registry)
	m := &metrics{
		registry:  registry,
		sessions:  with.NewGauge(prometheus.GaugeOpts{Name: "cnmsql_proxy_sessions", Help: "Open client connections."}),
		held:      with.NewGauge(prometheus.GaugeOpts{Name: "cnmsql_proxy_sessions_held", Help: "Clients that wait for a primary."}),
		available: with.NewGauge(prometheus.GaugeOpts{Name: "cnmsql_proxy_primary_available", Help: "1 if an instance reports that it serves as the primary."}),
		moved:     with.NewCounter(prometheus.CounterOpts{Name: "cnmsql_proxy_sessions_moved_total", Help: "Sessions that were restored after a drain."}),
		closed:    with.NewCounterVec(prometheus.CounterOpts{Name: "cnmsql_proxy_sessions_closed_total", Help: "Closed sessions."}, []string{"reason"}),
		holds: with.NewHistogram(prometheus.HistogramOpts{
			Name: "cnmsql_proxy_hold_seconds", Help: "How long clients waited for a primary.", Buckets: prometheus.ExponentialBuckets(0.0625, 2, 10),
		}),
	}
	for _, reason := range closing.Reasons {
		m.closed.WithLabelValues(string(reason))
	}
	return m
}

// Handler serves /metrics, /healthz, and /readyz, which fails while there is no primary.
func (p *Proxy) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(p.metrics.registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if v := p.router.current.Load(); v.Phase != rolestream.RouteServing && v.Phase != rolestream.RouteDraining {
			http.Error(w, v.Cause, http.StatusServiceUnavailable)
		}
	})
	return mux
}
