package mysql

import (
	"context"
	"fmt"
)

// AwaitBinaryLog returns once no session is writing to the binary log. A write that found the disk full keeps the log's
// mutex until it is retried. No lock that a client or a backup can take holds that mutex.
func AwaitBinaryLog(ctx context.Context, s *Server) error {
	server, err := s.detect(ctx)
	if err != nil {
		return err
	}
	if err := s.Execute(ctx, server.ShowBinaryLogStatus); err != nil {
		return fmt.Errorf("reading the binary log position: %w", err)
	}
	return nil
}
