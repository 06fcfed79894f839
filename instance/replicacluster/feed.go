package replicacluster

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Feed is where the transactions of a replica cluster come from: a connection to a server, or a binary log archive.
//
// Read may run at the same time as any other method, and so may Observe. Start, Drain, Stop and Remove never overlap, may
// be repeated, and must return soon after their context ends. Their context does not bound the work that they start.
type Feed interface {
	// Version changes with the source and with the settings for reading it. Earlier reads then no longer count.
	Version() protocol.SourceAccessVersion
	// Read returns the source's state, or why it cannot be read. It is called about once a second on the primary.
	Read(ctx context.Context) (protocol.SourceState, *protocol.SourceProblem)
	// Observe returns the state of this feed's channel, or nil if the server has none. It runs in the role loop, also on
	// replicas, so it must not wait for the source. Each feed needs its own channel name. Observe must also find a channel
	// from before a restart, or from a clone's donor. After it has returned nil, it is not called again until Start.
	Observe(ctx context.Context) (*role.Channel, error)
	// Start makes the server receive and apply the source's transactions, whatever the channel's state. The feed does
	// not retry after an error: it sets Channel.Problem, and Start is called again after a pause.
	Start(ctx context.Context, o StartOptions) error
	// Drain stops receiving, so that Channel.Connected is false, and applies Channel.Received with this delay.
	Drain(ctx context.Context, delay time.Duration) error
	// Stop returns nil once the feed can commit nothing more. It must not wait for a blocked applier.
	Stop(ctx context.Context) error
	// Remove is Stop, and also deletes the channel and its files.
	Remove(ctx context.Context) error
}

// StartOptions are the arguments of Feed.Start.
type StartOptions struct {
	// Delay is minApplyDelay. Channel.Delay must report it from then on.
	Delay time.Duration
	// Discard deletes what was received and not applied.
	Discard bool
}

// Stepper is a Feed that can stop at a GTID set; see Follower.Hold.
type Stepper interface {
	// RunTo applies transactions on a stopped feed until the server has executed set, and stops there.
	RunTo(ctx context.Context, set gtid.Set) error
}

// ProblemError is an error of Feed.Start that has its own reason and remedy.
type ProblemError struct{ Problem protocol.SourceProblem }

func (e *ProblemError) Error() string { return e.Problem.Message }
