package tablerestore

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// checkpointBytes is how much SQL is sent between two checkpoints. A replica is at most twice that behind.
	checkpointBytes = 16 << 20
	replicaPoll     = 50 * time.Millisecond
)

// replicas are the other instances, as long as they keep up. They are read with the restore's own account.
type replicas struct {
	following []replica
	// dropped are the addresses of the replicas that are no longer waited for.
	dropped []string
	// last is the checkpoint that was last written, and unchecked the bytes since then.
	last      int64
	unchecked int
}

type replica struct {
	address string
	db      *sql.DB
}

func (r *replicas) close() {
	if r != nil {
		for _, f := range r.following {
			_ = f.db.Close()
		}
	}
}

func (p *primary) openReplicas() (*replicas, error) {
	if p.replicas != nil {
		return p.replicas, nil
	}
	p.replicas = &replicas{}
	for _, address := range p.job.Cluster.Instances {
		db, err := open(p.job.Cluster, address)
		if err != nil {
			return nil, err
		}
		p.replicas.following = append(p.replicas.following, replica{address, db})
	}
	return p.replicas, nil
}

// pace keeps the load from running ahead of the replicas, which would make them unready and slow down a failover.
func (p *primary) pace(ctx context.Context, bytes int) error {
	r, err := p.openReplicas()
	if err != nil {
		return err
	}
	if r.unchecked += bytes; r.unchecked < checkpointBytes {
		return nil
	}
	if r.last > 0 {
		if err := p.await(ctx); err != nil {
			return err
		}
	}
	return p.checkpoint(ctx)
}

// confirm waits until the replicas have the whole restore, so that a failover does not lose it after it is reported.
func (p *primary) confirm(ctx context.Context) (warning string, err error) {
	if _, err = p.openReplicas(); err == nil {
		err = p.checkpoint(ctx)
	}
	if err == nil {
		err = p.await(ctx)
	}
	if err != nil {
		return "", err
	}
	return warn(p.replicas.dropped, "These instances were unreachable or lagging, and may not have the restore yet: %s. See kubectl cnmsql status."),
		p.checkWritable(ctx)
}

// checkpoint uses the time, so that it differs from the checkpoints of earlier attempts, which a replica may still show.
func (p *primary) checkpoint(ctx context.Context) error {
	r := p.replicas
	r.last, r.unchecked = max(r.last+1, time.Now().UnixMicro()), 0
	return p.write(ctx, "UPDATE "+ledger+" SET checkpoint = "+strconv.FormatInt(r.last, 10)+p.ownRow())
}

// await waits until each replica shows the last checkpoint, and gives up on those that are unreachable or too slow.
func (p *primary) await(ctx context.Context) error {
	r, started := p.replicas, time.Now()
	for _, f := range slices.Clone(r.following) {
		for {
			reached, err := p.reached(ctx, f)
			if reached {
				break
			}
			// A server that answers with an error has not applied the account or the ledger yet.
			if unreachable := err != nil && sqlconn.Errno(err) == 0; unreachable || time.Since(started) > p.patience.replica {
				p.log.Info("no longer waiting for a replica", "address", f.address, "error", fmt.Sprint(err))
				_ = f.db.Close()
				r.following, r.dropped = slices.DeleteFunc(r.following, func(g replica) bool { return g == f }), append(r.dropped, f.address)
				break
			}
			if err := p.checkWritable(ctx); err != nil {
				return err
			}
			if time.Since(started) > probeTimeout {
				p.progress.Start(protocol.StepWaiting+": the replica "+f.address+" is behind", 0)
			}
			clock.Sleep(ctx, replicaPoll)
		}
	}
	return nil
}

func (p *primary) reached(ctx context.Context, f replica) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var n int
	// #nosec G202 -- a number and a quoted ID
	err := f.db.QueryRowContext(ctx, "SELECT COUNT(*) FROM "+ledger+p.ownRow()+" AND checkpoint = "+strconv.FormatInt(p.replicas.last, 10)).Scan(&n)
	return n > 0, err
}
