package control

import (
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/tablecompare"
)

// Verifier compares the tables of a replica cluster with its source's.
type Verifier interface {
	// Verify returns soon after ctx ends.
	Verify(ctx context.Context, progress func(tablecompare.Progress)) (tablecompare.Result, error)
}

// verify streams a comparison. The periodic messages let each side notice that the other is gone.
func (c *Control) verify(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	var progress atomic.Pointer[tablecompare.Progress]
	progress.Store(&tablecompare.Progress{Step: tablecompare.StepListing})
	last := make(chan tablecompare.Message, 1)
	go func() {
		result, err := c.Verifier.Verify(ctx, func(p tablecompare.Progress) { progress.Store(&p) })
		if err != nil {
			last <- tablecompare.Message{Error: err.Error()}
			return
		}
		last <- tablecompare.Message{Result: &result}
	}()
	w.Header().Set("Content-Type", "application/jsonl")
	tick := time.NewTicker(tablecompare.Period)
	defer tick.Stop()
	for sendLine(w, tablecompare.Message{Progress: progress.Load()}) {
		select {
		case m := <-last:
			sendLine(w, m)
			return
		case <-c.Done:
			return
		case <-tick.C:
		}
	}
}
