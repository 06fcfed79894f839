package monitoring

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
)

// Number exposes number.
var Number = number

// Single is one collector of an exporter.
type Single struct {
	e    *Exporter
	c    collector
	Name string
}

// Singles are an exporter's collectors.
func Singles(e *Exporter) []Single {
	var all []Single
	for _, c := range collectors(e.o.Dialect.Metrics) {
		all = append(all, Single{e, c, c.name})
	}
	return all
}

// Describe implements prometheus.Collector.
func (Single) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (s Single) Collect(ch chan<- prometheus.Metric) { s.e.run(context.Background(), s.c, ch) }
