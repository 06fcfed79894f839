package report

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

func TestATestWriteCountsFromItsStartAndOnlyIfItSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := make(chan string)
		defer close(results)
		r := New(Options{Clock: agenttest.NewClock(), Volumes: []func() []protocol.Volume{func() []protocol.Volume {
			return []protocol.Volume{{SizeBytes: 1 << 30, AvailableBytes: 1 << 29, Error: <-results}}
		}}})
		go r.measure(t.Context(), 0)
		for _, write := range []struct {
			takes   time.Duration
			failure string
			ago     int64
		}{{0, "", 0}, {8 * time.Second, "", 8000}, {0, "input/output error", 9000}, {0, "", 0}} {
			time.Sleep(write.takes)
			results <- write.failure
			synctest.Wait()
			r.mu.Lock()
			ago := r.measured()[0].WroteAgoMillis
			r.mu.Unlock()
			gomega.NewWithT(t).Expect(ago).To(gomega.HaveValue(gomega.Equal(write.ago)), "%+v", write)
			time.Sleep(pace.FactsEvery)
		}
	})
}
