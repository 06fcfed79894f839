package mysql

import "context"

// AckReceiverThread returns the kernel thread ID of the thread that reads semi-sync acknowledgements. It returns 0 if
// the performance schema lists none, or if the flavor does not need that thread woken.
func AckReceiverThread(ctx context.Context, s *Server) (int, error) {
	receiver := s.d.Replication.AckReceiver
	if receiver == nil {
		return 0, nil
	}
	threads, err := s.sessions.IDs(ctx, "the thread of the ACK receiver", receiver.Thread)
	if err != nil || len(threads) == 0 {
		return 0, err
	}
	return int(threads[0]), nil // #nosec G115 -- kernel thread IDs have 22 bits
}
