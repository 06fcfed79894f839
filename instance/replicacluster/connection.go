package replicacluster

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

const (
	// sourceTimeout bounds one read of the source, including a new connection.
	sourceTimeout = 5 * time.Second
	// connectBound is how long the receiver may be without a connection and without an error.
	connectBound = 8 * time.Second
	// applierGrace is how long a stop waits for the applier's transactions before it rolls them back.
	applierGrace = time.Second
	// stepPoll is how often RunTo checks the applier.
	stepPoll = 20 * time.Millisecond
)

// Access provides the settings for connecting to the source; see AccessStore.
type Access interface {
	Current() (protocol.SourceAccess, bool)
	Files() AccessFiles
}

// ConnectionOptions configure a Connection.
type ConnectionOptions struct {
	Server *mysql.Server
	Access Access
	Clock  clock.Clock
	Log    logr.Logger
	// Final returns status.replica.finalGTIDSet, unresolved; nil for none.
	Final func() gtid.Set
	// Self returns spec.replica.self or its default; nil for a server that no source hands over to.
	Self func() string
	// LossFile records that the source has lost transactions. If it is empty, only this Connection remembers that.
	LossFile string
	// DataDir is the server's. MemoryDir is a path for file.MemoryDir; if it is empty, MariaDB stores the password in DataDir.
	DataDir, MemoryDir string
	// Lease passes that record on to the next primary. It may be nil.
	Lease Lease
	// Skip returns the value of api.AnnotationSkipTransaction. It may be nil.
	Skip func() string
	// Promotion, Claim and Passwords serve a cutover. Each may be nil.
	Promotion func() Promotion
	Claim     *Claim
	Passwords Passwords
}

// Connection is the Feed that replicates from a server, on the channel ChannelName.
type Connection struct {
	o   ConnectionOptions
	sql statements

	// pool is for the access poolOf. Only the poller uses them.
	pool     *sql.DB
	poolOf   protocol.SourceAccessVersion
	cutover  source.Cutover
	losses   lossWatch
	progress progressSession
	// refused is true if the source has refused the channel, with its present settings, for transactions that it lacks.
	refused atomic.Bool
	// ignored are the quoted tables of the channel's filter. Only the caller that controls the channel uses them.
	ignored []string

	mu sync.Mutex
	// configured is the access that this process last gave the channel. It is empty if the channel may have other settings.
	configured  protocol.SourceAccessVersion
	unconnected clock.Since
	// sourceExecuted is from the last successful read.
	sourceExecuted gtid.Set
	// unaccepted describes the failed transaction that only the user may skip, or is nil.
	unaccepted *protocol.SourceProblem
}

// NewConnection returns a Connection without connecting.
func NewConnection(o ConnectionOptions) *Connection {
	return &Connection{o: o, sql: statements{o.Server.Dialect()}}
}

// Close closes the connections to the source. It must not overlap Read, which opens new ones.
func (c *Connection) Close() error {
	c.progress.close()
	pool := c.pool
	if c.pool = nil; pool == nil {
		return nil
	}
	return pool.Close()
}

// Version implements Feed.
func (c *Connection) Version() protocol.SourceAccessVersion {
	a, _ := c.o.Access.Current()
	return a.Version
}

const noAccess = "The instance has not received the source's connection settings from the operator yet. See the condition SourceSecretsReady."

// Read implements Feed.
func (c *Connection) Read(ctx context.Context) (protocol.SourceState, *protocol.SourceProblem) {
	a, known := c.o.Access.Current()
	if !known {
		return protocol.SourceState{}, problem(api.ReasonSourceNotChecked, noAccess)
	}
	if p := c.recordedLoss(ctx, a); p != nil {
		return protocol.SourceState{}, p
	}
	var (
		state protocol.SourceState
		err   error
	)
	if c.pool == nil || c.poolOf != a.Version {
		_ = c.Close()
		c.pool, err = source.Open(a)
		c.poolOf = a.Version
	}
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
		defer cancel()
		state, err = c.readForCutover(ctx, a)
		state.Name = a.Name
	}
	c.progress.wanted = state.Managed && !state.ReadOnly
	if err != nil {
		return protocol.SourceState{}, new(source.Problem(a, err))
	}
	if p := c.checkLoss(ctx, state); p != nil {
		return protocol.SourceState{}, p
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sourceExecuted = state.Executed
	return state, nil
}

func (c *Connection) self() string {
	if c.o.Self == nil {
		return ""
	}
	return c.o.Self()
}

// Observe implements Feed.
func (c *Connection) Observe(ctx context.Context) (*role.Channel, error) {
	s, err := c.status(ctx)
	if s == nil {
		c.refused.Store(false)
		return nil, err
	}
	a, known := c.o.Access.Current()
	c.mu.Lock()
	defer c.mu.Unlock()
	s.Outdated = known && a.Version != c.configured
	s.Problem, s.ApplierFailed = c.sql.problemOf(s), s.applier.errno != 0
	if s.ApplierFailed && c.unaccepted != nil {
		s.Problem = c.unaccepted
	}
	c.refused.Store(!s.Outdated && s.Problem != nil && s.Problem.Reason == api.ReasonSourceDiverged)
	if c.unconnected.Track(s.Receiving && !s.Connected, c.o.Clock.Now()) >= connectBound && s.Problem == nil {
		s.Problem = problem(api.ReasonSourceUnreachable, "The receiver has no connection to the source. It reconnects once the source responds.")
	}
	return &s.Channel, nil
}

// noteConfigured returns the previous value.
func (c *Connection) noteConfigured(v protocol.SourceAccessVersion) (was protocol.SourceAccessVersion) {
	c.mu.Lock()
	defer c.mu.Unlock()
	was, c.configured, c.unconnected = c.configured, v, clock.Since{}
	return was
}

// start keeps the relay log where the server can. Otherwise the source, which has just been read, sends
// those transactions again.
func (c *Connection) start(ctx context.Context, o StartOptions) error {
	a, known := c.o.Access.Current()
	if !known {
		return &ProblemError{*problem(api.ReasonSourceNotChecked, noAccess)}
	}
	if p := c.sql.unusablePassword(a.Password); p != nil {
		return &ProblemError{*p}
	}
	if err := c.checkOwnWrites(ctx); err != nil {
		return err
	}
	s, err := c.status(ctx)
	if err != nil {
		return err
	}
	same := c.noteConfigured("") == a.Version
	keep := s != nil && !o.Discard && s.Delay == o.Delay && !slices.Contains(c.sql.d.RelayLog.Unusable, s.applier.errno) &&
		(c.sql.d.KeepsRelayLog || same && s.Applying)
	if keep {
		err = c.reconnect(ctx, a, same)
	}
	if !keep || c.relayLogUnusable(err) {
		err = c.recreate(ctx, a, o.Delay)
	}
	if err != nil {
		return fmt.Errorf("starting the source channel: %w", err)
	}
	c.noteConfigured(a.Version)
	return nil
}

func (c *Connection) relayLogUnusable(err error) bool {
	return sqlconn.HasErrno(err, c.sql.d.RelayLog.Unusable...)
}

// reconnect restarts the receiver. MySQL keeps the relay log through a change of its options only if the applier runs.
func (c *Connection) reconnect(ctx context.Context, a protocol.SourceAccess, same bool) error {
	if err := c.stopReceiver(ctx); err != nil {
		return err
	}
	if same {
		return c.runFiltered(ctx, c.sql.start(a, gtid.Set{}))
	}
	return c.runFiltered(ctx, c.sql.startApplier(), c.sql.connect(a, c.o.Access.Files()), c.sql.start(a, gtid.Set{}))
}

func (c *Connection) recreate(ctx context.Context, a protocol.SourceAccess, delay time.Duration) error {
	if err := c.Remove(ctx); err != nil {
		return err
	}
	if err := mysql.AdvanceApplied(ctx, c.o.Server); err != nil {
		return err
	}
	if err := c.linkSettings(); err != nil {
		return err
	}
	if err := c.run(ctx, c.sql.create(a, c.o.Access.Files(), delay)); err != nil {
		return err
	}
	return c.runFiltered(ctx, c.sql.start(a, gtid.Set{}))
}

func (c *Connection) run(ctx context.Context, list ...string) error {
	for _, statement := range list {
		err := c.o.Server.Execute(ctx, statement)
		if sqlconn.Errno(err) == errno.StringTooLong { // it quotes the string, which may be the password
			return &ProblemError{*problem(api.ReasonSourceSecretInvalid, "The source's host, user or password is too long for replication. Use a shorter one.")}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *Connection) stopReceiver(ctx context.Context) error {
	return mysql.StopThreads(ctx, c.o.Server, c.sql.stop(flavor.Receiver))
}

// Drain implements Feed.
func (c *Connection) Drain(ctx context.Context, delay time.Duration) error {
	if err := c.stopReceiver(ctx); err != nil {
		return err
	}
	s, err := c.status(ctx)
	switch {
	case s == nil, s.Applying && s.Delay == delay:
		return err
	case !c.sql.d.KeepsRelayLog:
		return c.replay(ctx, delay)
	case s.Delay == delay:
		return c.runFiltered(ctx, c.sql.startApplier())
	}
	// The delay can be changed only on a stopped applier, and the relay log stays only if the receiver runs. This one
	// cannot log in; see mysql.Server.ApplyAtOnce.
	err = c.runFiltered(ctx, c.sql.on(c.sql.d.Replication.StartRejected, ""), c.sql.stop(flavor.Applier),
		c.sql.change([]flavor.Setting{delaySetting(delay)}), c.sql.startApplier())
	return errors.Join(err, c.stopReceiver(ctx))
}

// replay restarts MariaDB's applier where it stopped. The channel leaves GTID mode, so the next Start recreates it.
func (c *Connection) replay(ctx context.Context, delay time.Duration) error {
	if err := c.Stop(ctx); err != nil {
		return err
	}
	s, err := c.status(ctx)
	if s == nil {
		return err
	}
	if s.applier.errno != 0 {
		if s.relayFile, s.relayOffset, err = c.resumeAfterFailure(ctx, *s); err != nil {
			return err
		}
	}
	c.noteConfigured("")
	return c.run(ctx, c.sql.replayFrom(s.relayFile, s.relayOffset, delay), c.sql.startApplier())
}

// Stop implements Feed.
func (c *Connection) Stop(ctx context.Context) error {
	s, err := c.status(ctx)
	if s == nil || !s.Runs() {
		return err
	}
	if err := StopChannel(ctx, c.o.Server, ChannelName, c.sql.stop(flavor.BothThreads)); err != nil {
		return err
	}
	if s, err = c.status(ctx); s != nil && s.Runs() {
		return errors.New("the source channel is still stopping")
	}
	return err
}

// Remove implements Feed.
func (c *Connection) Remove(ctx context.Context) error {
	if s, err := c.status(ctx); s == nil {
		return err
	}
	if err := c.Stop(ctx); err != nil {
		return err
	}
	c.noteConfigured("")
	if err := c.run(ctx, c.sql.remove()); err != nil {
		return fmt.Errorf("removing the source channel: %w", err)
	}
	return file.RemoveMemoryDir(c.o.MemoryDir)
}

// RunTo implements Stepper.
func (c *Connection) RunTo(ctx context.Context, set gtid.Set) (err error) {
	a, known := c.o.Access.Current()
	if !known {
		return &ProblemError{*problem(api.ReasonSourceNotChecked, noAccess)}
	}
	if done, err := c.executed(ctx, set); done || err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), mysql.DefaultTimeout)
		defer cancel()
		err = errors.Join(err, c.Stop(ctx))
	}()
	if err := c.runFiltered(ctx, c.sql.start(a, set)); err != nil {
		return fmt.Errorf("starting the source channel: %w", err)
	}
	for clock.Sleep(ctx, stepPoll) {
		channel, err := c.Observe(ctx)
		if err != nil {
			return err
		}
		switch done, err := c.executed(ctx, set); {
		case done || err != nil:
			return err
		case channel != nil && channel.Problem != nil:
			return &ProblemError{*channel.Problem}
		case channel == nil || !channel.Applying:
			return fmt.Errorf("the applier stopped before %s", set)
		}
	}
	return fmt.Errorf("applying up to %s: %w", set, context.Cause(ctx))
}

func (c *Connection) executed(ctx context.Context, set gtid.Set) (bool, error) {
	m, err := c.o.Server.Read(ctx)
	return err == nil && m.Executed.Contains(set), err
}
