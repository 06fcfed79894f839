package main

import (
	"context"
	"fmt"
	"sync"

	"cnmsql.co/operator/e2e/framework"
)

// writer identifies a client at the gate. node is where it connects from, or "" for outside all nodes.
type writer struct {
	node string
	kind appKind // empty for the ledger's writers
}

// gate lets a fault hold back writers. The zero gate is open.
type gate struct {
	mu       sync.Mutex
	held     func(writer) bool
	inFlight int
}

// pass calls write, unless the writer is held back.
func (g *gate) pass(w writer, write func()) {
	g.mu.Lock()
	if g.held != nil && g.held(w) {
		g.mu.Unlock()
		return
	}
	g.inFlight++
	g.mu.Unlock()
	write()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inFlight--
}

// hold holds back the writers that held selects, and no others. nil opens the gate.
func (g *gate) hold(held func(writer) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = held
}

// drain holds back all writers, and waits until no write is in flight.
func (g *gate) drain(ctx context.Context) error {
	g.hold(func(writer) bool { return true })
	return framework.Await(ctx, "the writes in flight", beginWithin, func(context.Context) (bool, string, error) {
		g.mu.Lock()
		defer g.mu.Unlock()
		return g.inFlight == 0, fmt.Sprintf("%d writes", g.inFlight), nil
	})
}
