package framework

import (
	"context"
	"database/sql"
	"time"

	"golang.org/x/sync/errgroup"
)

// OpenSessions opens sessions through the rw Service. They are closed when ctx ends.
func (d Database) OpenSessions(ctx context.Context, count int) ([]*sql.Conn, error) {
	d.Patience = 4 * time.Minute
	pool, err := d.Service("rw")
	if err != nil {
		return nil, err
	}
	pool.SetMaxOpenConns(count)
	sessions := make([]*sql.Conn, count)
	var opening errgroup.Group
	opening.SetLimit(8)
	for n := range sessions {
		opening.Go(func() (err error) {
			sessions[n], err = pool.Conn(ctx)
			return err
		})
	}
	err = opening.Wait()
	context.AfterFunc(ctx, func() {
		for _, session := range sessions {
			if session != nil {
				_ = session.Close()
			}
		}
		_ = pool.Close()
	})
	return sessions, err
}
