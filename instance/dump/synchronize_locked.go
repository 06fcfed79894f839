package dump

import (
	"context"
	"errors"
)

// startWithoutPosition starts the same snapshot on all readers of a server that may have neither GTIDs nor a binary log.
// Only table locks can show that nothing committed in between. Without them, it keeps a single reader.
// See TestReadersWithoutAPositionShareASnapshot.
func (s *Snapshot) startWithoutPosition(ctx context.Context) error {
	// Table locks would deadlock the applications of a writable server, and do not stop other Galera nodes.
	unlockable, err := s.control.Rows(ctx, "SHOW GLOBAL VARIABLES WHERE (Variable_name, Value) IN (('read_only', 'OFF'), ('wsrep_on', 'ON'))")
	if err != nil {
		return err
	}
	for round := 0; round < readLockRounds && len(unlockable) == 0 && len(s.readers) > 1; round++ {
		if err := s.whileLocked(ctx, "READ", func() error { return s.onReaders(ctx, startSnapshot) }); !errors.Is(err, errBusy) {
			return err
		}
	}
	s.options.Log.Info("Reading with one session, which needs no table locks")
	s.keepReaders(s.readers[:1])
	return s.onReaders(ctx, startSnapshot)
}
