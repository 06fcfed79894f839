package replication

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

// readServer reads the server's state, and what is known about the source of a replica cluster. The source channel is
// read first: if it is stopped, the executed set is final.
func (l *Loop) readServer(ctx context.Context, replica *role.ReplicaIntent) (*protocol.MySQL, *role.SourceFacts, error) {
	if l.o.Follower == nil {
		m, err := l.o.Server.Read(ctx)
		return m, nil, err
	}
	pid := l.o.Instance.State().Pid
	observed, err := l.o.Follower.Observe(ctx, pid, replica)
	if err != nil {
		return nil, nil, err
	}
	m, err := l.o.Server.Read(ctx)
	if err != nil {
		return nil, nil, err
	}
	acquired, _ := l.o.Keeper.AcquiredAt()
	term := role.Term{Acquired: acquired, Fences: l.o.Keeper.Fences(), Pid: pid}
	return m, l.o.Follower.Facts(observed, term, replica, m.Executed), nil
}

// sourceStep runs the steps of a replica cluster.
func (l *Loop) sourceStep(ctx context.Context, m *moment, step role.Step) error {
	switch {
	case l.o.Follower == nil:
		return fmt.Errorf("step %q: this role loop cannot follow a source", step.Kind)
	case step.Kind == role.Lead:
		return nil
	case step.Kind == role.SemiSyncOff:
		return l.o.Server.SetSemiSync(ctx, false, false, 0)
	case m.intent.Replica == nil:
		return l.o.Follower.Do(ctx, step, 0)
	}
	return l.o.Follower.Do(ctx, step, m.intent.Replica.Delay)
}
