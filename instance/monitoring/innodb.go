package monitoring

import (
	"bytes"
	"database/sql"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

func readInnoDB(s *sink) reading {
	return reading{row: func(_ []string, values []sql.RawBytes) {
		v, ok := number(values[3])
		if !ok {
			return
		}
		counts := bytes.HasSuffix(values[2], []byte("counter")) && v >= 0 // some counters of the server fall below zero
		called := values[0]
		if counts {
			called = append(slices.Clip(called), '+')
		}
		s.put(called, v, func(string) *series { return innodbSeries(string(values[0]), string(values[1]), counts) })
	}}
}

// innodbSeries returns the series of an InnoDB metric, or nil to drop it.
func innodbSeries(name, subsystem string, counts bool) *series {
	const prefix = "info_schema_innodb_metrics_"
	if subsystem == "buffer_page_io" {
		for _, how := range []string{"read", "written"} {
			if value, is := strings.CutPrefix(name, "buffer_page_"+how+"_"); is {
				return group(prefix+"buffer_page_"+how+"_total", "InnoDB buffer pages "+how+", by page type.", "type", value, prometheus.CounterValue)
			}
		}
		return nil
	}
	if value, is := strings.CutPrefix(name, "buffer_pool_pages_"); is && subsystem == "buffer" {
		switch value {
		case "total":
			return nil // the sum of the others
		case "dirty":
			return generic(prefix+"buffer_pool_dirty_pages", "Dirty pages in the InnoDB buffer pool.", prometheus.GaugeValue)
		}
		return group(prefix+"buffer_pool_pages", "InnoDB buffer pool pages by state.", "state", value, prometheus.GaugeValue)
	}
	full := prefix + metricName(subsystem+"_"+name)
	if counts {
		return generic(full+"_total", "From information_schema.innodb_metrics.", prometheus.CounterValue)
	}
	return generic(full, "From information_schema.innodb_metrics.", prometheus.GaugeValue)
}
