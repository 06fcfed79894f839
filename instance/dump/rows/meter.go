package rows

import (
	"sync"

	"cnmsql.co/operator/instance/dump/schema"
)

// MeterRows is how many rows a reader may count before it updates the meter.
const MeterRows = 4096

// Meter estimates progress from the server's table statistics. It never reports 100, and never goes back.
type Meter struct {
	report func(percent int32)
	total  float64

	mu      sync.Mutex
	rows    map[*schema.Table]int64
	done    float64
	percent int32
}

// NewMeter weighs the tables by their estimated sizes.
func NewMeter(tables []*schema.Table, report func(percent int32)) *Meter {
	m := &Meter{report: report, total: 1, rows: map[*schema.Table]int64{}}
	for _, t := range tables {
		m.total += float64(t.Bytes)
	}
	return m
}

// Add counts further rows of a table as done.
func (m *Meter) Add(t *schema.Table, rows int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	expected := max(t.Rows, 1)
	rows = min(rows, expected-m.rows[t])
	m.rows[t] += rows
	m.done += float64(t.Bytes) * float64(rows) / float64(expected)
	if percent := min(int32(100*m.done/m.total), 99); percent > m.percent && m.report != nil {
		m.percent = percent
		m.report(percent)
	}
}
