package fleet

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/google/uuid"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	serverVersion = "9.7.4"
	// commitEvery is short enough for every report to have a new GTID set, as under any real load.
	commitEvery = 500 * time.Millisecond
	// netTimeout is the default replica_net_timeout. A replica notices the loss of its source's node only then.
	netTimeout = 6 * time.Second
)

// replicaSet is the servers of one Cluster. Replicas apply each commit at once.
type replicaSet struct {
	mu      sync.Mutex
	servers map[string]*mysqlServer
}

// mysqlServer is a simulated mysqld. The lock of its replicaSet guards it.
type mysqlServer struct {
	set       *replicaSet
	started   time.Time
	facts     protocol.MySQL
	commits   int
	committed time.Time
	// lostAt is when it became unreachable; zero while it runs.
	lostAt time.Time
}

func (r *replicaSet) add(instance string) *mysqlServer {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &mysqlServer{set: r, started: time.Now(), facts: protocol.MySQL{
		ServerUUID: uuid.NewString(), ReadOnly: true, SuperReadOnly: true, Offline: true,
		SemiSync: protocol.SemiSync{TimeoutMillis: api.DefaultSemiSyncTimeout, WaitFor: 1},
	}}
	r.servers[instance] = s
	return s
}

// silence returns how long an instance has been unreachable.
func (r *replicaSet) silence(instance string) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s := r.servers[instance]; s != nil && !s.lostAt.IsZero() {
		return time.Since(s.lostAt)
	}
	return 0
}

// source returns the server that s receives from, or nil.
func (s *mysqlServer) source() *mysqlServer {
	channel := s.facts.Replication
	if channel == nil || !channel.IORunning || !s.lostAt.IsZero() {
		return nil
	}
	if source := s.set.servers[protocol.HostInstance(channel.SourceHost)]; source != nil && source.lostAt.IsZero() {
		return source
	}
	return nil
}

func (s *mysqlServer) acceptsWrites() bool {
	return s.lostAt.IsZero() && s.facts.Writable() && s.facts.SemiSync.CanAcknowledge()
}

// advance commits a transaction if one is due, and replicates it.
func (r *replicaSet) advance() error {
	for _, s := range r.servers {
		s.facts.SemiSync.Clients = 0
		for _, replica := range r.servers {
			if replica.source() == s && replica.facts.SemiSync.ReplicaEnabled {
				s.facts.SemiSync.Clients++
			}
		}
		if s.acceptsWrites() && time.Since(s.committed) >= commitEvery {
			s.commits, s.committed = s.commits+1, time.Now()
			next, err := gtid.Parse(fmt.Sprintf("%s:%d", s.facts.ServerUUID, s.commits))
			if err != nil {
				return err
			}
			s.facts.Executed = s.facts.Executed.Union(next)
			s.facts.SemiSync.Done++
		}
	}
	for _, s := range r.servers {
		s.replicate()
	}
	return nil
}

func (s *mysqlServer) replicate() {
	m, source := &s.facts, s.source()
	m.SemiSync.ReplicaActive = m.SemiSync.ReplicaEnabled && m.Replication != nil && m.Replication.IORunning
	channel := m.Replication
	if channel == nil {
		return
	}
	if lost := s.set.servers[protocol.HostInstance(channel.SourceHost)]; channel.IORunning && lost != nil && time.Since(lost.lostAt) < netTimeout {
		return
	}
	channel.Connected, channel.SecondsBehind = source != nil, nil
	if source != nil {
		channel.SourceUUID, channel.Received, channel.SecondsBehind = source.facts.ServerUUID, source.facts.Executed, new(int64(0))
	}
	if channel.SQLRunning {
		m.Executed = m.Held()
	}
}

// change runs one statement.
func (s *mysqlServer) change(statement func(*protocol.MySQL)) error {
	s.set.mu.Lock()
	defer s.set.mu.Unlock()
	statement(&s.facts)
	return s.set.advance()
}

func (s *mysqlServer) changeChannel(statement func(*protocol.Replication)) error {
	return s.change(func(m *protocol.MySQL) {
		if m.Replication != nil {
			statement(m.Replication)
		}
	})
}

// The methods of replication.Server.

func (s *mysqlServer) Read(context.Context) (*protocol.MySQL, error) {
	s.set.mu.Lock()
	defer s.set.mu.Unlock()
	err := s.set.advance()
	m := s.facts
	if m.Replication != nil {
		m.Replication = new(*m.Replication)
	}
	return &m, err
}

func (s *mysqlServer) StopReplicaIO(context.Context) error {
	return s.changeChannel(func(r *protocol.Replication) { r.IORunning = false })
}

func (s *mysqlServer) StopReplica(context.Context) error {
	return s.changeChannel(func(r *protocol.Replication) { r.IORunning, r.SQLRunning = false, false })
}

func (s *mysqlServer) StartReplica(context.Context) error {
	return s.changeChannel(func(r *protocol.Replication) { r.IORunning, r.SQLRunning = true, true })
}

func (s *mysqlServer) StartReplicaSQL(context.Context) error {
	return s.changeChannel(func(r *protocol.Replication) { r.SQLRunning = true })
}

func (s *mysqlServer) ResetReplicaAll(context.Context) error {
	return s.change(func(m *protocol.MySQL) { m.Replication = nil })
}

func (s *mysqlServer) Follow(_ context.Context, source flavor.Source, _ gtid.Set) error {
	return s.change(func(m *protocol.MySQL) {
		m.Replication = &protocol.Replication{SourceHost: source.Host, IORunning: true, SQLRunning: true}
	})
}

func (s *mysqlServer) Demote(_ context.Context, o mysql.DemoteOptions) error {
	return s.change(func(m *protocol.MySQL) { m.ReadOnly, m.SuperReadOnly, m.Offline = true, true, !o.Admit })
}

func (s *mysqlServer) OpenWrites(context.Context) error {
	return s.change(func(m *protocol.MySQL) { m.ReadOnly, m.SuperReadOnly, m.Offline = false, false, false })
}

func (s *mysqlServer) AdmitClients(context.Context) error {
	return s.change(func(m *protocol.MySQL) { m.Offline = false })
}

func (s *mysqlServer) SetSemiSync(_ context.Context, source, replica bool, waitFor int) error {
	return s.change(func(m *protocol.MySQL) {
		m.SemiSync.SourceEnabled, m.SemiSync.SourceActive, m.SemiSync.ReplicaEnabled = source, source, replica
		if waitFor > 0 {
			m.SemiSync.WaitFor = waitFor
		}
	})
}

func (s *mysqlServer) TuneSemiSync(_ context.Context, timeout time.Duration, _ bool) error {
	return s.change(func(m *protocol.MySQL) { m.SemiSync.TimeoutMillis = timeout.Milliseconds() })
}

// The server has no sessions and no replication delay.

func (*mysqlServer) Version(context.Context) (string, error)          { return serverVersion, nil }
func (*mysqlServer) ApplierLocked(context.Context) (bool, error)      { return false, nil }
func (*mysqlServer) RefusedWriters(context.Context) ([]uint64, error) { return nil, nil }
func (*mysqlServer) ApplyAtOnce(context.Context) error                { return nil }
func (*mysqlServer) KillClients(context.Context) error                { return nil }
func (*mysqlServer) KillRefusedWriters(context.Context) error         { return nil }
func (*mysqlServer) PrepareStop(context.Context) error                { return nil }

// The methods of replication.Process. The process runs for as long as its Pod.

func (s *mysqlServer) State() mysqld.State {
	return mysqld.State{Server: protocol.ServerRunning, Pid: 7, Since: s.started}
}

func (s *mysqlServer) Watch() (mysqld.State, <-chan struct{}) { return s.State(), nil }
func (*mysqlServer) Start()                                   {}
func (*mysqlServer) Stop(context.Context) error               { return nil }
func (*mysqlServer) Kill()                                    {}
func (*mysqlServer) Hold(time.Duration)                       {}
func (*mysqlServer) Release()                                 {}
