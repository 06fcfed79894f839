package reload

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	poolSize  = "innodb_buffer_pool_size"
	poolChunk = "innodb_buffer_pool_chunk_size"
	// poolTimeout bounds a resize of the buffer pool. Shrinking waits for the transactions that use the affected pages.
	poolTimeout = 10 * time.Minute
	poolPoll    = 250 * time.Millisecond
	poolRetry   = 5 * time.Second

	poolPages = "Innodb_buffer_pool_pages_total"
	// poolStage is 0 unless a resize is running or has failed. MySQL has it from 8.0.31.
	poolStage  = "Innodb_buffer_pool_resize_status_code"
	poolStatus = "SHOW GLOBAL STATUS WHERE Variable_name IN ('" + poolPages + "', '" + poolStage + "')"
)

// Size is the state of the Pod's resizes.
type Size struct {
	// Request is the operator's present request, and Applied the last one that was carried out. Either may be zero.
	Request, Applied api.ResizeRequest
	// MemoryLimit is what the wanted my.cnf was rendered for, in bytes.
	MemoryLimit uint64
}

// Open reports whether there is a request that has not been carried out.
func (s Size) Open() bool { return s.Request.ID != "" && s.Request != s.Applied }

// planPool returns the size to give the buffer pool; 0 to leave it alone. A resize of the Pod also sets a size that is
// unchanged in my.cnf, because a user or an interrupted resize may have left the server with another.
func (p plan) planPool() uint64 {
	changed := p.was.Values[poolSize] != p.will.Values[poolSize]
	if !changed && (!p.resize || !mycnf.Mentions(p.after, poolSize)) {
		return 0
	}
	size, limit := unsigned(p.will.Values[poolSize]), unsigned(p.running["innodb_buffer_pool_size_max"])
	instances, unit := max(unsigned(p.running["innodb_buffer_pool_instances"]), 1), uint64(1<<20)
	unitAtStart := unit
	if limit == 0 {
		// Only a server without that limit allocates its pool in chunks. At startup, it shrinks them to fit a small pool.
		unit = max(unit, instances*unsigned(p.running[poolChunk]))
		unitAtStart = max(unitAtStart, min(size, instances*unsigned(p.will.Values[poolChunk])))
	}
	switch {
	case !changed:
		return (size + unit - 1) / unit * unit // as at startup
	case p.memoryLimit > 0 && size >= p.memoryLimit:
		// A serving instance could be OOM-killed, and after a manual reload all of them at once.
		p.obstacles[poolSize] = fmt.Sprintf("must stay below the memory limit (%d MiB) at run time", p.memoryLimit>>20)
	case limit > 0 && size > limit:
		p.obstacles[poolSize] = fmt.Sprintf("cannot exceed innodb_buffer_pool_size_max (%d MiB) at run time", limit>>20)
	case size%unit != 0:
		p.obstacles[poolSize] = fmt.Sprintf("can change only to a multiple of %d MiB at run time", unit>>20)
	case size%unitAtStart != 0:
		p.obstacles[poolSize] = fmt.Sprintf("is rounded up to a multiple of %d MiB at startup", unitAtStart>>20)
	case instances > 1 && size < 1<<30:
		p.obstacles[poolSize] = "cannot fall below 1 GiB at run time with several innodb_buffer_pool_instances"
	}
	return size
}

func unsigned(text string) uint64 {
	n, _ := strconv.ParseUint(text, 10, 64) // 0 for a variable that the server lacks
	return n
}

// resizePool returns once the buffer pool has the planned size. MariaDB resizes it within the statement, and MySQL in the
// background. If the server has not begun when this gives up, the error is errUnsettled or an obstacles.
func (r *Reloader) resizePool(ctx context.Context, w Wanted, size uint64) error {
	ctx, cancel := context.WithTimeout(ctx, poolTimeout)
	defer cancel()
	begun := false
	for ; ctx.Err() == nil; clock.Sleep(ctx, poolPoll) {
		switch now := r.o.Files.Wanted(); {
		case now.Start != w.Start:
			return errors.New("mysqld has been restarted")
		case now.Target != w.Target && !begun:
			return errUnsettled
		}
		switch pool, err := r.readPool(ctx); {
		case err != nil:
			r.o.Log.V(1).Info("cannot read the size of the buffer pool", "error", err.Error())
		case pool.busy:
		case pool.has(size):
			return nil
		case !begun:
			if begun, err = r.setPool(ctx, size); err != nil {
				return err
			}
		}
	}
	if !begun {
		return obstacles{poolSize: fmt.Sprintf("could not be changed within %s; open transactions may hold its pages", poolTimeout)}
	}
	return fmt.Errorf("it did not reach %d MiB within %s", size>>20, poolTimeout)
}

// setPool returns false and no error if the pool is unchanged, and the statement can be tried again.
func (r *Reloader) setPool(ctx context.Context, size uint64) (begun bool, _ error) {
	err := r.betweenSteps(ctx, func() error { return r.o.Server.Execute(ctx, flavor.SetGlobal(poolSize, strconv.FormatUint(size, 10))) })
	switch {
	case sqlconn.Errno(err) == errno.WrongUsage:
		// MariaDB's answer to a shrink that open transactions are in the way of. It keeps the old size. Each attempt stalls
		// queries briefly, so they are poolRetry apart.
		clock.Sleep(ctx, poolRetry)
		return false, nil
	case errors.Is(err, errUnsettled):
		return false, nil
	}
	return err == nil, err
}

// applyPool resizes the buffer pool after the plan's other variables have been set. It restores those if the pool has
// stayed as it was.
func (r *Reloader) applyPool(ctx context.Context, w Wanted, p plan) error {
	err := r.resizePool(ctx, w, p.pool)
	if _, refused := errors.AsType[obstacles](err); !refused && !errors.Is(err, errUnsettled) {
		if err != nil {
			return fmt.Errorf("%w: resizing the buffer pool: %w", errUnknownState, err)
		}
		return nil
	}
	if undoErr := (applier{r.o.Server, r.betweenSteps}).revert(ctx, p); undoErr != nil {
		return fmt.Errorf("%w: restoring the previous values: %w", errUnknownState, undoErr)
	}
	return err
}

// poolState is the buffer pool of a running server. size is its variable and allocated the size of its pages, in bytes.
type poolState struct {
	size, allocated uint64
	busy            bool
}

// has allows for the page descriptors, which MariaDB takes out of the pool.
func (s poolState) has(size uint64) bool {
	return s.size == size && s.allocated <= size+size/100 && s.allocated >= size-size/10
}

func (r *Reloader) readPool(ctx context.Context) (s poolState, _ error) {
	var pageSize uint64
	err := r.o.Ask(ctx, "SELECT @@global."+poolSize+", @@global.innodb_page_size", func(_ []string, row []sql.RawBytes) {
		s.size, pageSize = unsigned(string(row[0])), unsigned(string(row[1]))
	})
	if err != nil {
		return s, err
	}
	err = r.o.Ask(ctx, poolStatus, func(_ []string, row []sql.RawBytes) {
		if n := unsigned(string(row[1])); string(row[0]) == poolPages {
			s.allocated = n * pageSize
		} else {
			s.busy = n != 0
		}
	})
	return s, err
}
