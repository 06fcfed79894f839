package archiver

import (
	"context"
	"fmt"
	"strconv"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// applyRetention sets the variables that differ in the running server, and reports whether none is left to set.
//
// mysqld deadlocks permanently if SET GLOBAL max_binlog_size runs while START REPLICA starts its threads. So the size
// is left alone after a start, where my.cnf has set it, and a change waits until the server has settled in its role.
func (p *Purger) applyRetention(ctx context.Context, want mycnf.BinlogRetention) (done bool, err error) {
	have, err := p.ReadRetention(ctx)
	if err != nil {
		return false, err
	}
	if have.ExpireSeconds != want.ExpireSeconds {
		if err := p.setGlobal(ctx, "binlog_expire_logs_seconds", want.ExpireSeconds); err != nil {
			return false, err
		}
	}
	if have.MaxSize == want.MaxSize {
		return true, nil
	}
	m, err := p.Read(ctx)
	if err != nil || !m.Settled() {
		return false, err
	}
	err = p.setGlobal(ctx, "max_binlog_size", want.MaxSize)
	return err == nil, err
}

func (p *Purger) setGlobal(ctx context.Context, name string, value uint64) error {
	if err := p.Execute(ctx, flavor.SetGlobal(name, strconv.FormatUint(value, 10))); err != nil {
		return fmt.Errorf("setting %s: %w", name, err)
	}
	return nil
}
