package monitoring

import (
	"bytes"
	"database/sql"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// series is the metric that a server value maps to.
type series struct {
	desc   *prometheus.Desc
	kind   prometheus.ValueType
	labels []*dto.LabelPair
}

func newSeries(desc *prometheus.Desc, kind prometheus.ValueType, labels ...string) *series {
	return &series{desc: desc, kind: kind, labels: prometheus.MakeLabelPairs(desc, labels)}
}

// generic is a series without labels.
func generic(name, help string, kind prometheus.ValueType) *series {
	return newSeries(prometheus.NewDesc("mysql_"+name, help, nil, nil), kind)
}

// sample is a value of a series, as a prometheus.Metric. The metrics of package prometheus would rebuild their labels
// each time.
type sample struct {
	*series
	value float64
}

// Desc implements prometheus.Metric.
func (s sample) Desc() *prometheus.Desc { return s.desc }

// Write implements prometheus.Metric.
func (s sample) Write(out *dto.Metric) error {
	out.Label = s.labels
	switch s.kind {
	case prometheus.CounterValue:
		out.Counter = &dto.Counter{Value: &s.value}
	case prometheus.GaugeValue:
		out.Gauge = &dto.Gauge{Value: &s.value}
	default:
		out.Untyped = &dto.Untyped{Value: &s.value}
	}
	return nil
}

// sink receives the values that one collector reads.
type sink struct {
	dialect *flavor.Dialect
	take    func(prometheus.Metric)
	known   map[string]*series
}

// put emits a value. It looks up the series once per name and caches it.
func (s *sink) put(called []byte, v float64, find func(called string) *series) {
	to, known := s.known[string(called)]
	if !known {
		to = find(string(called))
		s.known[string(called)] = to
	}
	if to != nil {
		s.take(sample{to, v})
	}
}

// putVariable is put for a status or system variable. One of semi-sync also goes under MySQL's name, which the alerts and
// the dashboard use for every flavor.
func (s *sink) putVariable(called []byte, v float64, find func(called string) *series) {
	s.put(called, v, find)
	if len(called) < len(semiSync) || !bytes.EqualFold(called[:len(semiSync)], semiSync) {
		return
	}
	if alias := s.alias(string(called)); alias != "" {
		s.put([]byte(alias), v, find)
	}
}

var semiSync = []byte("rpl_semi_sync_")

// alias returns MySQL's name for what this flavor calls otherwise, or "".
func (s *sink) alias(called string) string {
	if s.dialect.MetricNames.Alias == nil {
		return ""
	}
	return s.dialect.MetricNames.Alias(metricName(called))
}

// collector is one statement and the conversion of its rows.
type collector struct {
	name, query string
	// heartbeat is true if it needs the heartbeat table, and seldom if its values rarely change; see
	// ExporterOptions.Configured.
	heartbeat, seldom bool
	read              func(s *sink) reading
}

// reading is one run of a collector: a callback for each row, and one after the last.
type reading struct {
	row func(columns []string, values []sql.RawBytes)
	end func()
}

// collectors returns the collectors. Their cost depends on neither the data size nor the number of clients.
func collectors(q flavor.MetricsSQL) []collector {
	return []collector{
		{name: "global_status", query: q.Status, read: readStatus},
		{name: "global_variables", query: q.Variables, seldom: true, read: readVariables},
		{name: "slave_status", query: q.Replica, read: readReplica},
		{name: binlogCollector, query: q.Binlogs, read: readBinlogs},
		{name: "info_schema.innodb_metrics", query: q.InnoDB, read: readInnoDB},
		{name: "heartbeat", query: q.Heartbeat, heartbeat: true, read: readHeartbeat},
	}
}

// metricName converts a server's name for a value to part of a metric name.
func metricName(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= 'A' && r <= 'Z':
			return r + 'a' - 'A'
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9', r == '_':
			return r
		}
		return '_'
	}, name)
}

// words lists the server's spellings of booleans.
var words = []struct {
	text  []byte
	value float64
}{
	{[]byte("off"), 0},
	{[]byte("on"), 1},
	{[]byte("no"), 0},
	{[]byte("yes"), 1},
	{[]byte("primary"), 1},
	{[]byte("non-primary"), 0},
	{[]byte("disabled"), 0},
	{[]byte("connecting"), 0},
	{[]byte("disconnected"), 0},
}

// number parses a server value as a number. It returns false for other text.
func number(raw []byte) (float64, bool) {
	if len(raw) == 0 {
		return 0, false
	}
	if v, ok := digits(raw); ok {
		return v, true
	}
	if c := raw[0]; c >= '0' && c <= '9' || c == '-' || c == '+' || c == '.' {
		if v, err := strconv.ParseFloat(string(raw), 64); err == nil {
			return v, true
		}
	}
	for _, w := range words {
		if len(w.text) == len(raw) && bytes.EqualFold(w.text, raw) {
			return w.value, true
		}
	}
	if bytes.Count(raw, []byte(":")) == 2 {
		for _, layout := range []string{"Jan _2 15:04:05 2006 MST", time.DateTime} {
			if at, err := time.Parse(layout, string(raw)); err == nil {
				return float64(at.Unix()), true
			}
		}
	}
	return 0, false
}

// digits parses, without allocating, an integer that a float64 holds exactly. Most values are such.
func digits(raw []byte) (float64, bool) {
	if len(raw) > 15 {
		return 0, false
	}
	n := int64(0)
	for _, c := range raw {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = 10*n + int64(c-'0')
	}
	return float64(n), true
}
