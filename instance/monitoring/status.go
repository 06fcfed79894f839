package monitoring

import (
	"database/sql"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// labelled lists, by name prefix, the groups of status variables that each become one labeled metric.
var labelled = []struct{ prefix, name, help, label string }{
	{"com_", "commands_total", "Executed statements by command.", "command"},
	{"handler_", "handlers_total", "Storage engine handler calls by type.", "handler"},
	{"connection_errors_", "connection_errors_total", "Failed connections by error.", "error"},
	{"innodb_rows_", "innodb_row_ops_total", "InnoDB row operations by type.", "operation"},
	{"performance_schema_", "performance_schema_lost_total", "Performance Schema instrumentation lost to memory limits.", "instrumentation"},
}

const poolPages = "innodb_buffer_pool_pages_"

// statusSeries returns the series of a status variable, or nil to drop it.
func statusSeries(called string) *series {
	name := metricName(called)
	for _, g := range labelled {
		if value, is := strings.CutPrefix(name, g.prefix); is {
			return group("global_status_"+g.name, g.help, g.label, value, prometheus.CounterValue)
		}
	}
	value, is := strings.CutPrefix(name, poolPages)
	if !is {
		return generic("global_status_"+name, "From SHOW GLOBAL STATUS.", prometheus.UntypedValue)
	}
	switch value {
	case "data", "free", "misc", "old":
		return group("global_status_buffer_pool_pages", "InnoDB buffer pool pages by state.", "state", value, prometheus.GaugeValue)
	case "dirty":
		return generic("global_status_buffer_pool_dirty_pages", "Dirty pages in the InnoDB buffer pool.", prometheus.GaugeValue)
	case "total":
		return nil // the sum of the others
	}
	return group("global_status_buffer_pool_page_changes_total", "InnoDB buffer pool page state changes by operation.", "operation", value, prometheus.CounterValue)
}

func group(name, help, label, value string, kind prometheus.ValueType) *series {
	return newSeries(prometheus.NewDesc("mysql_"+name, help, []string{label}, nil), kind, value)
}

func readStatus(s *sink) reading {
	return reading{row: func(_ []string, values []sql.RawBytes) {
		if v, ok := number(values[1]); ok {
			s.putVariable(values[0], v, statusSeries)
		}
	}}
}

func variableSeries(called string) *series {
	return generic("global_variables_"+metricName(called), "From SHOW GLOBAL VARIABLES.", prometheus.GaugeValue)
}

var (
	versionInfo = prometheus.NewDesc("mysql_version_info", "MySQL version and distribution.", []string{"innodb_version", "version", "version_comment"}, nil)
	isolation   = prometheus.NewDesc("mysql_transaction_isolation", "MySQL transaction isolation.", []string{"level"}, nil)
)

func readVariables(s *sink) reading {
	level := s.dialect.Metrics.Isolation
	texts := map[string]string{"innodb_version": "", "version": "", "version_comment": "", level: ""}
	return reading{
		row: func(_ []string, values []sql.RawBytes) {
			if v, ok := number(values[1]); ok {
				s.putVariable(values[0], v, variableSeries)
			} else if _, wanted := texts[string(values[0])]; wanted {
				texts[string(values[0])] = string(values[1])
			}
		},
		end: func() {
			for name, v := range s.dialect.MetricNames.Constants {
				s.put([]byte(name), v, variableSeries)
			}
			s.take(prometheus.MustNewConstMetric(versionInfo, prometheus.GaugeValue, 1, texts["innodb_version"], texts["version"], texts["version_comment"]))
			s.take(prometheus.MustNewConstMetric(isolation, prometheus.GaugeValue, 1, texts[level]))
		},
	}
}
