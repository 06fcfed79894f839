package monitoring

import "github.com/prometheus/client_golang/prometheus"

var (
	succeeded = prometheus.NewDesc("cnmsql_instance_custom_query_success",
		"1 when the last run of a custom query succeeded. Absent where the query does not run.", []string{"query"}, nil)
	failedRuns = prometheus.NewDesc("cnmsql_instance_custom_query_errors_total",
		"Failed runs of a custom query since it was last changed or the instance manager started.", []string{"query"}, nil)
	invalid = prometheus.NewDesc("cnmsql_instance_custom_queries_invalid",
		"Query files and queries that are skipped because they are missing or invalid. Absent without custom queries.", nil, nil)
)

// Describe implements prometheus.Collector. It describes nothing, because the queries change.
func (*QueryRunner) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector. It serves stored results and never waits for the server.
func (r *QueryRunner) Collect(ch chan<- prometheus.Metric) {
	for _, m := range r.metrics(r.o.State()) {
		ch <- m
	}
}

func (r *QueryRunner) metrics(state QueryState) []prometheus.Metric {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.hash == "" {
		return nil
	}
	all := []prometheus.Metric{prometheus.MustNewConstMetric(invalid, prometheus.GaugeValue, float64(r.set.Invalid))}
	for _, e := range r.entries {
		all = append(all, prometheus.MustNewConstMetric(failedRuns, prometheus.CounterValue, float64(e.errors), e.query.Name))
		if !e.runsIn(state) || e.ranAt.IsZero() {
			continue
		}
		success := 0.0
		if e.failure == "" && e.refusals == 0 {
			success = 1
		}
		all = append(append(all, e.metrics...), prometheus.MustNewConstMetric(succeeded, prometheus.GaugeValue, success, e.query.Name))
	}
	return all
}
