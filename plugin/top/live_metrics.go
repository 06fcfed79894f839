package top

import (
	"cmp"
	"context"
	"math"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/activity"
)

// metricsSource reads the instance manager's metrics. They have the lag that the operator acts on, and no query text.
type metricsSource struct {
	Collector
	instance string
}

func (s metricsSource) read(ctx context.Context) Reading {
	var text strings.Builder
	if err := s.Scrape(ctx, s.instance, &text); err != nil {
		return s.failed(problemOf(err))
	}
	values := unlabelled(text.String())
	if values["cnmsql_instance_up"] != 1 {
		return s.failed(&Problem{Reason: Unavailable, Message: "mysqld is down or hangs: see kubectl cnmsql status"})
	}
	r := Reading{Instance: s.instance, Source: Metrics}
	for _, name := range []string{"cnmsql_replication_lag_seconds", "cnmsql_instance_source_lag_seconds"} {
		if lag, known := values[name]; known {
			r.LagSeconds = &lag
		}
	}
	if backlog, known := values["cnmsql_instance_gr_backlog_transactions"]; known {
		r.Backlog = &backlog
	}
	status := func(name string) int64 { return int64(values["mysql_global_status_"+name]) }
	if status("threads_connected") > 0 {
		r.Sample.Counters = activity.Counters{
			At: time.Now(), Commits: cmp.Or(status("binlog_commits"), status("binlog_cache_use")), Running: status("threads_running"),
			Connections: status("threads_connected"), MaxConnections: int64(values["mysql_global_variables_max_connections"]),
		}
	}
	return r
}

// unlabelled returns the finite values of the series without labels.
func unlabelled(metrics string) map[string]float64 {
	values := map[string]float64{}
	for line := range strings.Lines(metrics) {
		name, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		if v, err := strconv.ParseFloat(text, 64); err == nil && !strings.Contains(name, "{") && !math.IsNaN(v) && !math.IsInf(v, 0) {
			values[name] = v
		}
	}
	return values
}

func (s metricsSource) failed(p *Problem) Reading {
	return Reading{Instance: s.instance, Source: Metrics, Problem: p}
}

func (metricsSource) close() {}
