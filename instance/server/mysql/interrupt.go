package mysql

import (
	"context"
	"sync"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// interruptEvery is how long the server gets to stop the receiver before each interrupt. An unhindered stop takes
// milliseconds.
const interruptEvery = 50 * time.Millisecond

// stopReceiving stops replication threads that include the receiver.
//
// The server stops a thread by marking it and then signaling it every 2 s until it exits (terminate_slave_thread). A
// receiver that is connecting to a dead node resumes its wait after the first signal (vio_io_wait), so each replica
// would add 2 s to a failover. stopReceiving signals it sooner. Only the statement's result shows that the thread has
// stopped.
//
// MariaDB's semi-sync receiver also connects to its source once more as it exits. No signal ends that DNS lookup, and
// the DNS server may have been on the source's node.
func (s *Server) stopReceiving(ctx context.Context, what string, threads flavor.Thread) error {
	return s.stopThreads(ctx, what, func(d flavor.Server) string { return d.StopReplica(threads) })
}

// stopThreads runs a statement that stops a receiver, of any channel.
func (s *Server) stopThreads(ctx context.Context, what string, statement func(flavor.Server) string) error {
	if s.o.PinSource != nil {
		defer s.o.PinSource()()
	}
	var hurrying sync.WaitGroup
	defer hurrying.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if s.o.Interrupt != nil {
		hurrying.Go(func() {
			if err := s.interruptConnecting(ctx); err != nil && ctx.Err() == nil {
				s.o.Log.Error(err, "cannot interrupt the receiver; it may take 2 s longer to stop")
			}
		})
	}
	return s.replica(ctx, what, statement)
}

// interruptConnecting signals the receiver until ctx ends or it is no longer connecting, which includes the pause
// between attempts. It does nothing on a server that names the thread differently.
func (s *Server) interruptConnecting(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(interruptEvery):
		}
		threads, err := s.sessions.IDs(ctx, "whether the receiver is connecting", s.d.Replication.ConnectingThreads)
		if err != nil || len(threads) == 0 {
			return err
		}
		for _, thread := range threads {
			if err := s.o.Interrupt(int(thread)); err != nil { // #nosec G115 -- kernel thread IDs have 22 bits
				return err
			}
		}
	}
}
