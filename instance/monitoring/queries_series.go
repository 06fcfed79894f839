package monitoring

import (
	"cmp"
	"database/sql"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"cnmsql.co/operator/internal/mysql/queryfile"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// maxSeries bounds the series of all queries together.
	maxSeries = 10000
	// maxLabels bounds the label values of one row, in bytes.
	maxLabels = 1024
)

// column is a declared column and its position in a result.
type column struct {
	protocol.QueryColumn
	at int
}

// querySeries turns rows into at most limit metrics. A NULL value is no sample, and a NULL label is empty. Errors quote no
// data.
func querySeries(q protocol.CustomQuery, r result, limit int) ([]prometheus.Metric, error) {
	labels, values, err := locate(q, r.columns)
	if err != nil {
		return nil, err
	}
	if len(r.rows)*len(values) > limit {
		return nil, resultErrorf("would exceed the limit of %d series for all custom queries", maxSeries)
	}
	names := make([]string, len(labels))
	for i, c := range labels {
		names[i] = c.Name
	}
	descriptions := make([]*prometheus.Desc, len(values))
	for i, c := range values {
		descriptions[i] = prometheus.NewDesc(queryfile.MetricName(q.Name, c.Name), cmp.Or(c.Help, "Column "+c.Name+" of the custom query "+q.Name+"."), names, nil)
	}
	var metrics []prometheus.Metric
	seen := map[string]bool{}
	for _, row := range r.rows {
		texts, err := labelValues(labels, row, seen)
		if err != nil {
			return nil, err
		}
		for i, c := range values {
			if !row[c.at].Valid {
				continue
			}
			m, err := querySample(descriptions[i], c, row[c.at].String, texts)
			if err != nil {
				return nil, err
			}
			metrics = append(metrics, m)
		}
	}
	return metrics, nil
}

func locate(q protocol.CustomQuery, returned []string) (labels, values []column, err error) {
	for _, c := range q.Columns {
		at := slices.IndexFunc(returned, func(name string) bool { return strings.EqualFold(name, c.Name) })
		switch {
		case at < 0:
			return nil, nil, resultErrorf("returns no column %s; name it with AS", c.Name)
		case c.Usage == protocol.UsageLabel:
			labels = append(labels, column{c, at})
		default:
			values = append(values, column{c, at})
		}
	}
	return labels, values, nil
}

// labelValues returns a row's labels, and records them in seen.
func labelValues(labels []column, row []sql.NullString, seen map[string]bool) ([]string, error) {
	texts := make([]string, len(labels))
	for i, c := range labels {
		texts[i] = strings.ToValidUTF8(row[c.at].String, "\uFFFD")
	}
	key := strings.Join(texts, "\xff") // no valid UTF-8 has this byte
	switch {
	case len(key) > maxLabels:
		return nil, resultErrorf("returns a row whose labels have more than %d bytes", maxLabels)
	case seen[key]:
		return nil, resultErrorf("returns two rows with the same labels; add a LABEL column, or aggregate with GROUP BY")
	}
	seen[key] = true
	return texts, nil
}

func querySample(d *prometheus.Desc, c column, text string, labels []string) (prometheus.Metric, error) {
	value, err := strconv.ParseFloat(text, 64)
	switch {
	case err != nil || math.IsNaN(value) || math.IsInf(value, 0):
		return nil, resultErrorf("returns a value in column %s that is not a number", c.Name)
	case c.Usage == protocol.UsageGauge:
		return prometheus.NewConstMetric(d, prometheus.GaugeValue, value, labels...)
	case value < 0:
		return nil, resultErrorf("returns a negative value in column %s, which is a COUNTER", c.Name)
	}
	return prometheus.NewConstMetric(d, prometheus.CounterValue, value, labels...)
}
