package watch

import (
	"bufio"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/proxy/rolestream"
)

func TestADrainWaitsOnlyForItsOwnProxies(t *testing.T) {
	inWorld(t, func(w *world) {
		m, _ := w.pair()
		m.Publish(state(draining, 1, 1))
		aborted := w.current().Drain
		m.Publish(state(serving, 1, 1))
		w.expectServing(1)

		m.Publish(state(draining, 1, 1))
		aborted.Done()
		w.raw("{}\n")
		w.Expect(m.Progress().Waiting).To(Equal(1))
		w.current().Drain.Done()
		w.Expect(w.current().Phase).To(Equal(rolestream.RouteDraining))
		w.Expect(m.Progress().Left()).To(BeZero())
		w.Expect(m.drained.Load()).To(BeEquivalentTo(1))
		m.stop()
		w.Expect(w.current().Phase).To(Equal(rolestream.RouteNoPrimary))
	})
}

func TestAFrozenProxyDelaysOneDrainInFull(t *testing.T) {
	inWorld(t, func(w *world) {
		m := w.start(1, state(serving, 1, 1))
		w.raw("{}\n")
		for _, limit := range []time.Duration{2 * time.Second, 500 * time.Millisecond} {
			m.Publish(state(draining, 1, 1))
			w.Expect(m.Progress().Left()).To(Equal(limit))
			pass(limit)
			w.Expect(m.Progress().Left()).To(BeZero())
			m.Publish(state(serving, 1, 1))
		}
		pass(rolestream.Timeout)
		w.Expect(m.Progress().Waiting).To(BeZero())
	})
}

func TestADrainLastsWhileSessionsMove(t *testing.T) {
	inWorld(t, func(w *world) {
		m, _ := w.pair()
		m.Publish(state(draining, 1, 1))
		first, second := w.current().Drain.Moving(), w.current().Drain.Moving()
		first()
		pass(10 * time.Second)
		w.Expect(m.Progress().Left()).To(BeNumerically(">", time.Second))
		second()
		pass(0)
		w.Expect(m.Progress().Left()).To(BeZero(), "a transaction extends nothing")
		w.Expect(m.drained.Load()).To(BeEquivalentTo(1))

		m.Publish(state(serving, 1, 1))
		m.Publish(state(draining, 1, 1))
		defer w.current().Drain.Moving()()
		pass(19 * time.Second)
		w.Expect(m.Progress().Left()).To(Equal(time.Second), "a retry is extended too, up to the limit")
	})
}

func TestLongDrainsDoNotKeepASwitchoverFromFinishing(t *testing.T) {
	inWorld(t, func(w *world) {
		m, _ := w.pair()
		extended := func(generation int64) bool {
			m.Publish(state(serving, 1, generation))
			m.Publish(state(draining, 1, generation))
			defer w.current().Drain.Moving()()
			pass(5 * time.Second)
			return m.Progress().Left() > 0
		}
		for _, want := range []bool{true, true, true, false, false} {
			w.Expect(extended(1)).To(Equal(want))
		}
		w.Expect(extended(3)).To(BeTrue())
	})
}

func TestAProxyThatFreezesStopsExtendingTheDrain(t *testing.T) {
	inWorld(t, func(w *world) {
		m := w.start(1, state(serving, 1, 1))
		conn := w.raw("{}\n")
		m.Publish(state(draining, 1, 1))
		for _, step := range []struct {
			sent string
			left int64 // milliseconds
		}{{`{"moving":1}`, 1500}, {`{"moving":1}`, 1500}, {`{"settled":1}`, 500}, {`{"moving":1}`, 1500}, {`{"moving":7}`, 1000}, {`{}`, 500}, {``, 0}} {
			w.Expect(conn.Write([]byte(step.sent + "\n"))).Error().NotTo(HaveOccurred())
			pass(500 * time.Millisecond)
			w.Expect(m.Progress().Left().Milliseconds()).To(Equal(step.left), step.sent)
		}
	})
}

func TestQuestionsShareAQueryThatBeginsAfterThem(t *testing.T) {
	inWorld(t, func(w *world) {
		m, _ := w.pair()
		m.Publish(state(draining, 1, 1))
		d, ctx := w.current().Drain, w.t.Context()
		var all sync.WaitGroup
		all.Go(func() { w.Expect(d.HasUserVariables(ctx, "clean")).To(BeFalse()) })
		pass(time.Millisecond)
		for range 600 {
			all.Go(func() { w.Expect(d.HasUserVariables(ctx, "set later")).To(BeTrue()) })
		}
		all.Wait()
		w.Expect(d.HasUserVariables(ctx, "unknown")).Error().To(MatchError(errUnanswered))
		w.Expect(w.queries.Swap(0)).To(BeNumerically("<", 20))

		m.Publish(state(serving, 1, 1))
		w.Expect(d.HasUserVariables(ctx, "dirty")).Error().To(MatchError(errUnanswered))
		w.Expect(w.queries.Load()).To(BeZero())
	})
}

// Other versions depend on this text.
func TestTheWireFormat(t *testing.T) {
	inWorld(t, func(w *world) {
		s := state(serving, 1, 7)
		s.Instances = []rolestream.Instance{{Name: "c-1", Address: ip(1)}}
		m := w.start(1, s)
		conn := w.raw(`{"future":1}` + "\n")
		lines := bufio.NewReader(conn)
		const rest = `"primary":"c-1","epoch":{"created":0,"generation":7},"instances":[{"name":"c-1","address":"192.0.2.1"}]}}`
		w.Expect(lines.ReadString('\n')).To(MatchJSON(`{"state":{"phase":"serving",` + rest))
		s.Phase = draining
		m.Publish(s)
		w.Expect(lines.ReadString('\n')).To(MatchJSON(`{"state":{"phase":"draining","drain":1,` + rest))
		w.Expect(conn.Write([]byte(`{"done":1}` + "\n" + `{"question":5,"marker":"clean"}` + "\n"))).Error().NotTo(HaveOccurred())
		w.Expect(lines.ReadString('\n')).To(MatchJSON(`{"answer":{"question":5,"hasUserVariables":false}}`))
		w.Expect(m.Progress().Waiting).To(BeZero())
		w.Expect(lines.ReadString('\n')).To(MatchJSON(`{}`))
	})
}

func TestBadClientsAreDropped(t *testing.T) {
	for name, text := range map[string]string{
		"malformed": "GET / HTTP/1.1\r\n",
		"oversized": `{"marker":"` + strings.Repeat("x", 4096) + `"}`,
		"too fast":  strings.Repeat("{}\n", 1000),
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				m, _ := w.pair()
				w.raw("{}\n" + text)
				w.Expect(m.Progress().Waiting).To(Equal(1))
			})
		})
	}
}

func TestStalledHandshakesCountUntilTheyTimeOut(t *testing.T) {
	inWorld(t, func(w *world) {
		m := w.start(1, state(serving, 1, 1))
		for range 32 {
			w.raw("")
		}
		w.watch()
		w.Expect(m.Progress().Waiting).To(BeZero())
		pass(rolestream.Timeout + lastRetry)
		w.expectServing(1)
	})
}
