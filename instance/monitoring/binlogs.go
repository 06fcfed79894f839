package monitoring

import (
	"context"
	"database/sql"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"cnmsql.co/operator/instance/server/binlogindex"
)

const binlogCollector = "binlog_size"

var (
	binlogSize   = generic("binlog_size_bytes", "Combined size of all registered binlog files.", prometheus.GaugeValue)
	binlogFiles  = generic("binlog_files", "Number of registered binlog files.", prometheus.GaugeValue)
	binlogNumber = generic("binlog_file_number", "The last binlog file number.", prometheus.GaugeValue)
)

func (s *sink) putBinlogs(size, files, last float64) {
	s.take(sample{binlogSize, size})
	s.take(sample{binlogFiles, files})
	s.take(sample{binlogNumber, last})
}

// binlogMeter measures the binary logs on their volume, without the server.
type binlogMeter struct {
	// sizes belongs to the last measurement until done is closed.
	sizes binlogindex.Sizes
	done  chan struct{}
}

// collect emits the metrics of the binary logs in a directory. A volume that hangs keeps one goroutine, and no scrape.
func (m *binlogMeter) collect(ctx context.Context, dir string, s *sink) error {
	if err := m.wait(ctx); err != nil {
		return err
	}
	var totals binlogindex.Totals
	var failure error
	done := make(chan struct{})
	m.done = done
	go func() {
		defer close(done)
		totals, failure = m.sizes.Measure(dir)
	}()
	if err := m.wait(ctx); err != nil {
		return err
	}
	if failure == nil {
		s.putBinlogs(float64(totals.Bytes), float64(totals.Len()), float64(totals.ActiveNumber()))
	}
	return failure
}

// wait returns once no measurement is running.
func (m *binlogMeter) wait(ctx context.Context) error {
	if m.done != nil {
		select {
		case <-m.done:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// readBinlogs converts the server's own list, for an Exporter without ExporterOptions.BinlogDir.
func readBinlogs(s *sink) reading {
	var size, files, last float64
	return reading{
		row: func(_ []string, values []sql.RawBytes) {
			files++
			if v, ok := number(values[1]); ok {
				size += v
			}
			name := string(values[0])
			if n, err := strconv.ParseFloat(name[strings.LastIndexByte(name, '.')+1:], 64); err == nil {
				last = n
			}
		},
		end: func() { s.putBinlogs(size, files, last) },
	}
}
