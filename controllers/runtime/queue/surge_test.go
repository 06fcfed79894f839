package queue

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
)

// set records the Clusters with the numbers from first to before end.
func set(tracker *SurgeTracker, first, end int, waiting bool) {
	for n := first; n < end; n++ {
		tracker.Set(types.NamespacedName{Name: strconv.Itoa(n)}, waiting)
	}
}

func waited(ctx context.Context, tracker *SurgeTracker) time.Duration {
	began := time.Now()
	tracker.Wait(ctx)
	return time.Since(began)
}

func TestWorkWaitsForTheLastOfManyFailovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, tracker := NewWithT(t), &SurgeTracker{}
		set(tracker, 1, Threshold, true)
		g.Expect(waited(t.Context(), tracker)).To(BeZero())
		set(tracker, 0, 1, true)
		set(tracker, 1, Threshold, false)
		time.AfterFunc(time.Second, func() { set(tracker, 0, 1, false) })
		g.Expect(waited(t.Context(), tracker)).To(Equal(time.Second))
	})
}

func TestEndlessFailoversStarveNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, tracker := NewWithT(t), &SurgeTracker{}
		set(tracker, 0, Threshold, true)
		g.Expect(waited(t.Context(), tracker)).To(Equal(Limit))
		set(tracker, 0, 2*Threshold, true)
		g.Expect(waited(t.Context(), tracker)).To(BeZero(), "the postponed work has its turn")
		<-time.After(Limit)
		set(tracker, 0, 2*Threshold, true)
		g.Expect(waited(t.Context(), tracker)).To(BeZero(), "stuck failovers do not count")
		set(tracker, 0, 3*Threshold, true)
		g.Expect(waited(t.Context(), tracker)).To(Equal(Limit))
	})
}

func TestAWaitEndsWithItsContextOrTheLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, tracker := NewWithT(t), &SurgeTracker{}
		set(tracker, 0, Threshold, true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		g.Expect(waited(ctx, tracker)).To(Equal(time.Second))
		time.AfterFunc(time.Second, tracker.Clear)
		g.Expect(waited(t.Context(), tracker)).To(Equal(time.Second))
	})
}
