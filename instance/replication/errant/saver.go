package errant

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	suffix = ".binlog"
	// pollInterval is how often the Saver looks for a request in the manager's copy of the Cluster, and retries one.
	pollInterval = 2 * time.Second
	// tryTimeout bounds one try. It leaves time for another before the operator stops waiting.
	tryTimeout = time.Minute
)

// Saver carries out the requests in status.autoReinit that name this instance as the holder.
type Saver struct {
	Instance string
	// Dir returns the directory of the saved files.
	Dir func() string
	// Cluster returns the Cluster as last seen, or nil.
	Cluster func() *api.Cluster
	// Fetch calls protocol.PathErrant on another instance.
	Fetch func(ctx context.Context, instance string, want gtid.Set) (io.ReadCloser, error)
	// Changed is called when Report has changed.
	Changed func()
	Log     logr.Logger

	last atomic.Pointer[protocol.ErrantCopy]
}

// Report returns protocol.Report.ErrantCopy.
func (s *Saver) Report() *protocol.ErrantCopy { return s.last.Load() }

// Run serves requests until ctx is done. It retries one until the operator withdraws it.
func (s *Saver) Run(ctx context.Context) error {
	for clock.Tick(ctx, pollInterval) {
		s.serve(ctx)
	}
	return nil
}

// serve makes one try for the open request, if there is one.
func (s *Saver) serve(ctx context.Context) {
	c := s.Cluster()
	if c == nil {
		return
	}
	for _, r := range c.Status.Repairs() {
		if !r.Errant.Open() || r.Errant.Holder != s.Instance {
			continue
		}
		if last := s.Report(); last.Answers(r.Instance, r.Errant) && last.Done {
			return
		}
		out := &protocol.ErrantCopy{Instance: r.Instance, RequestedAt: r.Errant.RequestedAt.Time}
		if err := s.try(ctx, c, r.Errant.GTIDSet, out); err != nil {
			out.Problem = err.Error()
			s.Log.Error(err, "saving errant transactions", "from", r.Instance)
		} else {
			s.Log.Info("saved errant transactions", "from", r.Instance, "file", out.File, "transactions", out.Transactions)
		}
		s.last.Store(out)
		s.Changed()
		return
	}
}

// try completes out, unless it returns an error.
func (s *Saver) try(ctx context.Context, c *api.Cluster, gtidSet string, out *protocol.ErrantCopy) error {
	if _, is := c.InstanceOrdinal(out.Instance); !is {
		return fmt.Errorf("%q is not an instance of this Cluster", out.Instance)
	}
	want, err := gtid.ParseAny(gtidSet)
	if err != nil {
		return fmt.Errorf("reading the requested GTID set: %w", err)
	}
	limit, err := sizeLimit(s.Dir())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	in, err := s.Fetch(ctx, out.Instance, want)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	path := filepath.Join(s.Dir(), out.RequestedAt.UTC().Format("20060102T150405Z")+"-"+out.Instance+suffix)
	result, err := save(ctx, in, want, path, limit)
	if err != nil {
		return err
	}
	out.Done, out.Transactions, out.Problem = true, result.transactions, result.problem
	if result.transactions == 0 {
		return nil
	}
	out.File = path
	if err := prune(path); err != nil {
		s.Log.Error(err, "removing old files of errant transactions")
	}
	return nil
}
