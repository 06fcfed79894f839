package mysql

import (
	"context"
	"sync"
	"time"

	"cnmsql.co/operator/instance/flavor"
)

// interruptEvery is for how long a stop is left to the server, which takes milliseconds where nothing holds it up.
const interruptEvery = 50 * time.Millisecond

// stopReceiving stops threads of replication, of which the receiver is one.
//
// The server stops a thread by marking it, and then interrupting it every 2 s until it has ended (terminate_slave_thread). A
// receiver that connects to a machine which is gone takes its wait up again after the first time (vio_io_wait), and so each replica
// would add 2 s to a failover. We interrupt it sooner. That it has stopped is still told by the statement alone.
func (s *Server) stopReceiving(ctx context.Context, what string, threads flavor.Thread) error {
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
	return s.replica(ctx, what, func(d flavor.Server) string { return d.StopReplica(threads) })
}

// interruptConnecting interrupts the receiver until ctx ends or it is not connecting, which it also is between two attempts.
// Of a server that has another name for the thread none is found.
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
			if err := s.o.Interrupt(int(thread)); err != nil { // #nosec G115 -- the kernel's have 22 bits
				return err
			}
		}
	}
}
