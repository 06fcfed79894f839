package store

import (
	"context"
	"iter"
	"sync"
)

// FetchAhead yields the results of do for a sequence of inputs, in their order. It works on up to window inputs at a time,
// including the one whose result is being used. The first error, or the end of the context, is the last thing yielded.
// No goroutine outlives the loop.
func FetchAhead[In, Out any](ctx context.Context, window int, inputs func(context.Context) iter.Seq2[In, error],
	do func(context.Context, In) (Out, error),
) iter.Seq2[Out, error] {
	type result struct {
		value Out
		err   error
	}
	return func(yield func(Out, error) bool) {
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		queue := make(chan chan result, window-1)
		var last result
		running.Go(func() {
			defer close(queue)
			for in, err := range inputs(ctx) {
				if last.err = err; err == nil {
					last.err = context.Cause(ctx)
				}
				if last.err != nil {
					return
				}
				done := make(chan result, 1)
				select {
				case queue <- done:
				case <-ctx.Done():
					last.err = context.Cause(ctx)
					return
				}
				running.Go(func() {
					value, err := do(ctx, in)
					done <- result{value, err}
				})
			}
		})
		for done := range queue {
			if r := <-done; !yield(r.value, r.err) || r.err != nil {
				return
			}
		}
		if last.err != nil {
			yield(last.value, last.err)
		}
	}
}

// Numbers are the inputs of FetchAhead from first up to end, which is not included.
func Numbers(first, end int) func(context.Context) iter.Seq2[int, error] {
	return func(context.Context) iter.Seq2[int, error] {
		return func(yield func(int, error) bool) {
			for n := first; n < end; n++ {
				if !yield(n, nil) {
					return
				}
			}
		}
	}
}
