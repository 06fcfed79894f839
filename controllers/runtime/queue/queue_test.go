package queue

import (
	"context"
	"testing"
	"testing/synctest"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

func request(name string) reconcile.Request {
	return reconcile.Request{NamespacedName: types.NamespacedName{Name: name}}
}

// start returns a Queue for one pass at a time, and a function that returns the passes that have started since its last call.
func start(t *testing.T) (*Queue, func() []string) {
	q := New(priorityqueue.New[reconcile.Request](""), 1, func(r reconcile.Request) bool { return r.Name == "failover" })
	t.Cleanup(q.ShutDown)
	passes := make(chan string, SpareWorkers)
	for range SpareWorkers {
		go func() {
			if r, _, shutdown := q.GetWithPriority(); !shutdown {
				passes <- r.Name
			}
		}()
	}
	return q, func() (started []string) {
		for synctest.Wait(); len(passes) > 0; {
			started = append(started, <-passes)
		}
		return started
	}
}

func TestAFailoverOvertakesRoutineWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewWithT(t)
		q, started := start(t)
		q.Add(request("a"))
		q.Add(request("b"))
		g.Expect(started()).To(ConsistOf("a"))
		q.Add(request("failover"))
		g.Expect(started()).To(BeEmpty())
		q.Done(request("a"))
		g.Expect(started()).To(ConsistOf("failover"))
		q.Done(request("failover"))
		g.Expect(started()).To(ConsistOf("b"))
		q.Done(request("b"))
	})
}

func TestAPassThatWaitsForAnInstanceDelaysOnlyItsOwnCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewWithT(t)
		q, started := start(t)
		q.Add(request("hung"))
		g.Expect(started()).To(ConsistOf("hung"))
		q.Add(request("hung"))
		q.Add(request("a"))
		Yield(context.Background())
		g.Expect(started()).To(BeEmpty())

		pass := q.WithPass(t.Context(), request("hung"))
		Yield(pass)
		g.Expect(started()).To(ConsistOf("a"))
		Yield(pass)
		q.Done(request("hung"))
		g.Expect(started()).To(BeEmpty(), "a pass frees one slot, however often it yields")
		q.Done(request("a"))
		g.Expect(started()).To(ConsistOf("hung"))
		q.Done(request("hung"))
	})
}
