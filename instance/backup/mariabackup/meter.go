package mariabackup

import (
	"sync/atomic"
	"time"
)

// meter counts the bytes of a stream. It starts with the first call of add.
type meter struct {
	bytes atomic.Int64
	last  atomic.Pointer[time.Time]
}

func (m *meter) add(n int) {
	now := time.Now()
	m.bytes.Add(int64(n))
	m.last.Store(&now)
}

// idle is the time since the last call of add.
func (m *meter) idle() time.Duration { return time.Since(*m.last.Load()) }

// Write implements io.Writer.
func (m *meter) Write(p []byte) (int, error) {
	m.add(len(p))
	return len(p), nil
}

// every calls f periodically. After stop returns, f does not run any more.
func every(period time.Duration, f func()) (stop func()) {
	quit, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		ticker := time.NewTicker(period)
		defer ticker.Stop()
		for {
			select {
			case <-quit:
				return
			case <-ticker.C:
				f()
			}
		}
	}()
	return func() {
		close(quit)
		<-done
	}
}
