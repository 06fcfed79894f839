package manager

import (
	"context"

	"cnmsql.co/operator/instance/internal/config/bufferpool"
)

func (m *manager) newBufferPoolKeeper() *bufferpool.Keeper {
	return bufferpool.New(bufferpool.Options{
		Server: m.supervisor.Watch, Ask: m.server.Ask, Changed: func() { m.reporter.Wake() }, Log: m.log.WithName("buffer-pool"),
		SetGlobal: func(ctx context.Context, statement string) error {
			if m.reporter.NoRoom() {
				return nil
			}
			return m.configurer.Reloader.Set(ctx, statement, "innodb_buffer_pool_dump_now")
		},
	})
}
