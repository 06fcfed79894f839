package report

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

func TestVolumeIsStalledUntilMysqldWritesAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var free atomic.Uint64
		resumed := make(chan error)
		r := New(Options{
			Clock: clock.Boot{}, Log: logr.Discard(),
			Volumes: []func() []protocol.Volume{func() []protocol.Volume {
				return []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1 << 30, AvailableBytes: free.Load()}}
			}},
			AwaitBinaryLog: func(context.Context) error { return <-resumed },
		})
		space := func(bytes uint64) {
			free.Store(bytes)
			time.Sleep(2 * pace.FactsEvery)
		}
		expect := func(when string, server protocol.MySQL, stalled bool) {
			t.Helper()
			synctest.Wait()
			r.Publish(&server, 0, role.Decision{})
			if r.NoRoom() != stalled {
				t.Errorf("%s: want stalled %t", when, stalled)
			}
		}
		free.Store(1 << 29)
		go r.measure(t.Context(), 0)
		space(1 << 29)
		expect("never full", protocol.MySQL{}, false)

		for _, result := range []error{nil, io.EOF} {
			space(0)
			space(1 << 29)
			expect("has space again", protocol.MySQL{}, true)
			expect("waits for acknowledgements", protocol.MySQL{SemiSync: protocol.SemiSync{Waiting: 1}}, false)
			expect("read-only", protocol.MySQL{ReadOnly: true, SuperReadOnly: true}, false)
			space(0)
			resumed <- nil
			space(1 << 29)
			expect("was full again during the check", protocol.MySQL{}, true)
			resumed <- result
			expect("the check has ended", protocol.MySQL{}, false)
		}
	})
}
