package rewind

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

// Options configure a Rewinder.
type Options struct {
	Instance string
	Volume   Volume
	// StateDir gets the role.AckRecord.
	StateDir string
	// Cluster returns the Cluster as last seen, or nil.
	Cluster func() *api.Cluster
	Log     logr.Logger
}

// Rewinder gathers the input of role.DecideRewind, and carries out its decision.
type Rewinder struct {
	o    Options
	acks acks
	last atomic.Pointer[protocol.Rewind]
}

// New reads nothing yet: another manager may still own the volume.
func New(o Options) *Rewinder {
	return &Rewinder{o: o, acks: acks{path: filepath.Join(o.StateDir, acksFile)}}
}

// Last returns the volume's last rewind. It is nil if there is none, and before the first Inspect.
func (r *Rewinder) Last() *protocol.Rewind { return r.last.Load() }

// Inspect finishes an interrupted rewind, and returns what the volume shows of how the server stopped.
func (r *Rewinder) Inspect() (role.Crash, error) {
	crash := role.Crash{Instance: r.o.Instance, Cuts: true}
	if err := r.o.Volume.Finish(); err != nil {
		return crash, err
	}
	last, err := r.o.Volume.Last()
	if err != nil {
		r.o.Log.Info("cannot report the last rewind", "error", err.Error())
	}
	r.last.Store(last)
	if crash.Unclean, err = r.o.Volume.Unclean(); err != nil {
		return crash, fmt.Errorf("checking whether the server crashed: %w", err)
	}
	if crash.Acks, err = r.acks.load(); err != nil {
		r.o.Log.Info("not rewinding the binary log: the record of acknowledgements is unreadable", "error", err.Error())
	}
	return crash, nil
}

// BeforeStart rewinds if role.DecideRewind says so. Once it has succeeded a server may start, and no later call rewinds
// for the same crash.
func (r *Rewinder) BeforeStart(ctx context.Context, crash role.Crash) error {
	switch d := role.DecideRewind(crash); {
	case d.Recovery == role.TruncateTail:
		if err := r.cut(ctx, crash, d.Why); err != nil {
			return err
		}
	case d.Why != "":
		r.o.Log.Info("not rewinding the binary log", "reason", d.Why)
	}
	if err := ctx.Err(); err != nil {
		return err // No server starts now, so the next attempt can still rewind.
	}
	return r.acks.reset()
}

func (r *Rewinder) cut(ctx context.Context, crash role.Crash, why string) error {
	done, err := r.o.Volume.Cut(ctx, *crash.Keep, crash.Generation)
	refusal, refused := errors.AsType[*Refusal](err)
	switch {
	case refused:
		r.o.Log.Info("cannot rewind the binary log; this instance is diverged if it has transactions that the primary lacks",
			"cause", refusal.Reason, "reason", refusal.Message)
	case err != nil:
		return err
	case done == nil:
		r.o.Log.Info("the binary log needs no rewind: the primary has all its transactions")
	default:
		r.last.Store(done)
		r.o.Log.Info("rewound the binary log; crash recovery will roll back the removed transactions",
			"reason", why, "removed", done.Removed.String(), "savedIn", done.File)
	}
	return nil
}
