package dump

import "sync"

// meterRows is how many rows a reader may count before it updates the meter.
const meterRows = 4096

// meter estimates progress from the server's table statistics. It never reports 100, and never goes back.
type meter struct {
	report func(percent int32)
	total  float64

	mu      sync.Mutex
	rows    map[*table]int64
	done    float64
	percent int32
}

func newMeter(tables []*table, report func(percent int32)) *meter {
	m := &meter{report: report, total: 1, rows: map[*table]int64{}}
	for _, t := range tables {
		m.total += float64(t.bytes)
	}
	return m
}

func (m *meter) add(t *table, rows int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	expected := max(t.rows, 1)
	rows = min(rows, expected-m.rows[t])
	m.rows[t] += rows
	m.done += float64(t.bytes) * float64(rows) / float64(expected)
	if percent := min(int32(100*m.done/m.total), 99); percent > m.percent && m.report != nil {
		m.percent = percent
		m.report(percent)
	}
}
