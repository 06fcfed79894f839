package report

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// ReadTimeout bounds a read of the server's state, so that a peer gets its response before it gives up.
const ReadTimeout = pace.AskTimeout - 500*time.Millisecond

// Configuration describes the server's my.cnf.
type Configuration struct {
	// Running is the hash of the file that mysqld runs with. Wanted is the hash of the file for this instance's
	// revision, or protocol.ConfigInvalid if none can be rendered.
	Running, Wanted string
	// Refused is why mysqld rejects the current spec. Generation is the latest Cluster generation that was checked, or
	// 0.
	Refused    string
	Generation int64
	// Reload is the outcome of applying the wanted file without a restart.
	Reload *protocol.Reload
}

// Server is the mysqld process and its provisioning stage.
type Server interface {
	// Watch returns the process state and a channel that is closed when it changes.
	Watch() (mysqld.State, <-chan struct{})
	// Running reports whether mysqld accepts connections and is fully provisioned.
	Running() bool
	// Stage returns the process state and, while provisioning, its progress.
	Stage() (mysqld.State, *protocol.Provision)
}

// Reader queries mysqld.
type Reader interface {
	Read(ctx context.Context) (*protocol.MySQL, error)
	Version(ctx context.Context) (string, error)
}

// Options configure a Reporter.
type Options struct {
	// Instance, PodUID and ClusterUID identify the instance, and Boot this process. Version is the manager's version.
	Instance, PodUID, ClusterUID, Boot, Version string

	Server Server
	// Stopping reports whether the Pod is being stopped.
	Stopping func() bool
	Reader   Reader
	Watcher  *kube.Watcher
	// Group selects the reports of Group Replication; see PublishGroup.
	Group bool
	// Lease returns the state of the primary lease; nil for none.
	Lease         func() protocol.Lease
	Clock         clock.Clock
	Configuration func() Configuration
	// Volumes each probe one file system by writing to it. They run independently, once a second, and block if the disk
	// hangs.
	Volumes []func() []protocol.Volume
	// AwaitBinaryLog returns once mysqld does not wait to retry a write to its binary log; nil disables Volume.Stalled.
	AwaitBinaryLog func(ctx context.Context) error
	// Acknowledgements reads the semi-sync counters; nil disables stall detection.
	Acknowledgements func(ctx context.Context) (mysql.Acknowledgements, error)
	// Lapse returns Report.Lapse; nil for none.
	Lapse func() *protocol.Lapse
	// Binlogs returns Report.Binlogs; nil for none.
	Binlogs func() *protocol.Binlogs
	// HeldEvents returns Report.HeldEvents; nil for none.
	HeldEvents func() *string
	// Heartbeat returns Report.Heartbeat; nil for none.
	Heartbeat func() *protocol.Heartbeat
	// PrimaryContact returns Report.PrimaryContact; nil for none.
	PrimaryContact func() *protocol.PrimaryContact
	// Withheld returns Report.Withheld; nil for none.
	Withheld func() api.RevocationID
	// Partition returns Report.Partition; nil for none.
	Partition func() *protocol.Partition
	// Hang returns how the server hangs, and otherwise whether it works; nil for neither.
	Hang func() (_ protocol.Hang, working bool)
	// Certificates returns Report.Certificates; nil for none.
	Certificates func() *protocol.Certificates
	// Backup returns Report.Archive and Report.Recovered; nil for neither.
	Backup func() (*protocol.Archive, *protocol.Recovered)
	// StoreAccess returns Report.StoreAccess; nil for none.
	StoreAccess func() *protocol.StoreAccess
	// Accounts returns Report.Accounts; nil for none.
	Accounts func() *protocol.Accounts
	// Passwords returns Report.Passwords; nil for none.
	Passwords func() *protocol.PasswordsReport
	// SourceAccess returns Report.SourceAccess; nil for none.
	SourceAccess func() protocol.SourceAccessVersion
	// Writer returns Report.Writer; nil for none.
	Writer func() *protocol.Writer
	// Queries returns Report.Queries; nil for none.
	Queries func() *protocol.Queries
	// Schemas returns Report.Schemas; nil for none.
	Schemas func() *protocol.Schemas
	// Settings returns Report.Settings; nil for none.
	Settings func() *protocol.Settings
	// BufferPoolLoad returns Report.BufferPoolLoad; nil for none.
	BufferPoolLoad func() *protocol.BufferPoolLoad
	// ErrantCopy returns Report.ErrantCopy; nil for none.
	ErrantCopy func() *protocol.ErrantCopy
	// Executable returns Report.Executable; nil for none.
	Executable func() *protocol.Executable
	// Upgrade returns Report.Upgrade; nil for none.
	Upgrade func() *protocol.Upgrade
	// Rewind returns Report.Rewind and Server.StartDelay; nil for neither.
	Rewind func() (last *protocol.Rewind, startDelay string)
	// LoginRefused reports whether a starting server rejects the manager's login; nil for never.
	LoginRefused func() bool
	// Reasserts counts how often the server was made writable again after an external change; nil for never.
	Reasserts func() int64
	// Changed is called when the server has changed in more than its GTID sets.
	Changed func()
	Log     logr.Logger
}

// Reporter builds this instance's reports and streams them to subscribers.
type Reporter struct {
	o    Options
	wake clock.Signal
	// initial is the state of the server before Run; empty unless it was inherited.
	initial protocol.ServerState
	// sending keeps a report from overtaking a later one. It is locked before mu.
	sending sync.Mutex

	mu        sync.Mutex
	facts     *protocol.MySQL
	readAt    time.Duration // start of the read
	readWall  time.Time
	version   string
	decision  role.Decision
	member    Decision // with Options.Group, in place of decision
	volumes   []volumeProbe
	stalled   bool // acknowledgements have stopped arriving
	lapse     *lapse
	shutdowns shutdowns
	// acks measures blockedFor: how long a primary had gone without acknowledgements at the last read.
	acks       clock.Stall
	blockedFor time.Duration
	// timeouts keeps a former semi-sync timeout in the reports while a commit may still be waiting under it.
	timeouts role.TimeoutWatch
	// decidedAt is when the facts of decision were read.
	decidedAt time.Duration
	// lapses is the server's count of semi-sync fallbacks at the last read.
	lapses      uint64
	sequence    uint64
	subscribers map[chan []byte]struct{}
	line        []byte        // the last line that was sent
	material    []byte        // its part whose changes are sent immediately
	content     []byte        // its part whose changes are sent within a second
	sentAt      time.Duration // when it was sent
}

// New returns a Reporter that is not running yet.
func New(o Options) *Reporter {
	return &Reporter{o: o, wake: clock.NewSignal(), readAt: -1, subscribers: map[chan []byte]struct{}{}, volumes: make([]volumeProbe, len(o.Volumes))}
}

// Wake makes the reporter check for changes now.
func (r *Reporter) Wake() { r.wake.Set() }

// Publish records a decision of the role loop and the server state it was based on.
func (r *Reporter) Publish(m *protocol.MySQL, readAt time.Duration, d role.Decision) {
	r.mu.Lock()
	r.decision, r.decidedAt = d, readAt
	if d.Step.Kind == role.EndWait || d.Step.Kind == role.SourceSemiSync && r.semiSyncOff() {
		r.lapsed()
	}
	r.take(m, readAt)
	r.mu.Unlock()
	r.wake.Set()
}

// semiSyncOff reports whether the spec disables semi-sync. The operator may miss a spec that does so only briefly.
func (r *Reporter) semiSyncOff() bool {
	c := r.o.Watcher.Cluster()
	return c != nil && !c.SemiSyncEnabled()
}

// lapsed records that commits may have returned without an acknowledgement, unless the status already says so.
func (r *Reporter) lapsed() {
	if c := r.o.Watcher.Cluster(); c != nil && !c.PrimaryIsAlone() {
		r.lapse = &lapse{generation: c.Status.CurrentPrimaryGeneration, at: r.o.Clock.Now()}
	}
}

// take stores the server state, unless the stored one was read later.
func (r *Reporter) take(m *protocol.MySQL, readAt time.Duration) {
	if m == nil || readAt < r.readAt {
		return
	}
	if m.Writable() && m.SemiSync.Lapses > r.lapses {
		r.lapsed() // however brief, and whatever the cause
	}
	r.lapses = m.SemiSync.Lapses
	r.trackBlocked(m, readAt)
	r.timeouts = r.timeouts.Observe(m.SemiSync).At(readAt)
	r.facts, r.readAt, r.readWall = m, readAt, time.Now()
}

// Run polls the server and sends reports to subscribers until ctx is done.
func (r *Reporter) Run(ctx context.Context) error {
	var group sync.WaitGroup
	group.Go(func() { r.watchServer(ctx) })
	group.Go(func() { r.watchCommits(ctx) })
	// These are not awaited: a hung file system would keep the manager from exiting.
	for n := range r.volumes {
		go r.measure(ctx, n)
	}
	for ctx.Err() == nil {
		r.refresh(ctx)
		r.wake.Wait(ctx, min(r.broadcast(), r.untilRead()))
	}
	group.Wait()
	return nil
}

// watchServer reports an exit of mysqld, or any other change of its state, immediately.
func (r *Reporter) watchServer(ctx context.Context) {
	last := r.initial
	for {
		st, changed := r.o.Server.Watch()
		if st.Server != last {
			last = st.Server
			r.mu.Lock()
			r.facts, r.version = nil, ""
			r.readAt = -1
			r.member = r.member.withoutAnswer()
			r.mu.Unlock()
			r.wake.Set()
			r.o.Changed()
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// refresh rereads the server state if the stored one is old.
func (r *Reporter) refresh(ctx context.Context) {
	if !r.o.Server.Running() {
		return
	}
	r.mu.Lock()
	old := r.o.Clock.Now()-r.readAt >= r.readEvery() || r.facts == nil
	before, version := r.facts, r.version
	r.mu.Unlock()
	if !old {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	if version == "" {
		if v, err := r.o.Reader.Version(ctx); err == nil {
			r.mu.Lock()
			r.version = v
			r.mu.Unlock()
		}
	}
	after := r.read(ctx)
	if !sameShape(before, after) {
		r.o.Changed()
	}
}

// read queries the server. If it does not respond, the stored state is dropped.
func (r *Reporter) read(ctx context.Context) *protocol.MySQL {
	started := r.o.Clock.Now()
	facts, err := r.o.Reader.Read(ctx)
	if err != nil {
		r.o.Log.V(1).Info("cannot read the server", "error", err.Error())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil {
		r.take(facts, started)
	} else if ctx.Err() == nil && started >= r.readAt || r.o.Clock.Now()-r.readAt > ReadTimeout {
		r.facts, r.readAt = nil, started
	}
	return r.facts
}

// Fresh queries the server now and returns the report.
func (r *Reporter) Fresh(ctx context.Context) protocol.Report {
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	started := r.o.Clock.Now()
	if r.o.Server.Running() {
		r.reread(ctx)
	}
	report := r.Report()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.readAt < started && report.MySQL != nil {
		// State that was read before the request must not be returned as fresh.
		report.MySQL, report.Server.Busy = nil, !report.Hung()
	}
	return report
}

// Report returns the current report, with the server state as last read.
func (r *Reporter) Report() protocol.Report {
	st, provisioning := r.o.Server.Stage()
	lease := protocol.Lease{RenewedAgoMillis: -1}
	if r.o.Lease != nil {
		lease = r.o.Lease()
	}
	cluster := r.o.Watcher.Cluster()
	config := r.o.Configuration()
	stopping := r.o.Stopping()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sequence++
	d := r.decision
	out := protocol.Report{
		Instance: r.o.Instance, PodUID: r.o.PodUID, ClusterUID: r.o.ClusterUID,
		Boot: r.o.Boot, Sequence: r.sequence, ReadAt: r.readWall, ManagerVersion: r.o.Version, Stopping: stopping,
		Protocol:  protocol.Version,
		Server:    serverOf(st, r.version),
		Volumes:   r.measured(),
		Provision: provisioning,
		Role: protocol.Role{
			Name: d.Role, Doing: d.Why, ResumeRefused: d.ResumeRefused,
			PromotionRefused: d.PromotionRefused, PromotionRefusedAttempt: d.PromotionRefusedAttempt,
			Errant: d.Errant, Revoked: d.Revoked, NonAcker: d.NonAcker, SpecGeneration: d.SpecGeneration, IntentAgeMillis: r.o.Watcher.Age().Milliseconds(),
		},
		Lease: lease,
	}
	r.addParts(&out)
	out.Server.ConfigHash, out.Server.WantedConfigHash = config.Running, config.Wanted
	out.Server.ConfigError, out.Server.ConfigGeneration = config.Refused, config.Generation
	out.Server.Reload, out.Server.ShutDown = config.Reload, r.shutDown(st.Shutdowns, cluster)
	out.Server.LoginRefused = r.o.LoginRefused != nil && out.Server.State == protocol.ServerStarting && r.o.LoginRefused()
	if out.Role.Name == "" {
		out.Role.Name = protocol.RoleNone
	}
	if cluster != nil {
		out.Role.Generation = cluster.Status.CurrentPrimaryGeneration
		if t := cluster.Status.PrimaryTransition; t != nil {
			out.Role.Attempt = t.Attempt
		}
	}
	if r.o.Server.Running() {
		if r.facts != nil && r.lapse.recorded(cluster, r.o.Clock.Now()) {
			r.lapse = nil
		}
		out.MySQL = withAcknowledgements(r.timeouts.InForce(r.facts), r.stalled, r.lapse != nil || out.Lapse != nil)
		if cluster != nil && (cluster.FencesByAcknowledgements() || cluster.MayGoAlone()) {
			out.MySQL = r.withBlocked(out.MySQL)
		}
	}
	r.addFollowing(&out)
	if r.o.Group {
		r.member.addTo(&out)
	}
	r.addHang(&out)
	return out
}

// addRecovery adds what a rewind has removed, and the lapse that rules one out.
func (r *Reporter) addRecovery(out *protocol.Report) {
	if r.o.Rewind != nil {
		out.Rewind, out.Server.StartDelay = r.o.Rewind()
		out.Role.Doing = cmp.Or(out.Server.StartDelay, out.Role.Doing)
	}
	if r.o.Lapse != nil {
		out.Lapse = r.o.Lapse()
	}
}

// addParts adds the optional parts of a report.
func (r *Reporter) addParts(out *protocol.Report) {
	r.addRecovery(out)
	if r.o.HeldEvents != nil {
		out.HeldEvents = r.o.HeldEvents()
	}
	if r.o.Heartbeat != nil {
		out.Heartbeat = r.o.Heartbeat()
	}
	if r.o.PrimaryContact != nil {
		out.PrimaryContact = r.o.PrimaryContact()
	}
	if r.o.Withheld != nil {
		out.Withheld = r.o.Withheld()
	}
	if r.o.Partition != nil {
		out.Partition = r.o.Partition()
	}
	if r.o.Certificates != nil {
		out.Certificates = r.o.Certificates()
	}
	if r.o.Backup != nil {
		out.Archive, out.Recovered = r.o.Backup()
	}
	if r.o.Binlogs != nil {
		out.Binlogs = r.o.Binlogs()
	}
	if r.o.StoreAccess != nil {
		out.StoreAccess = r.o.StoreAccess()
	}
	if r.o.Accounts != nil {
		out.Accounts = r.o.Accounts()
	}
	if r.o.Passwords != nil {
		out.Passwords = r.o.Passwords()
	}
	if r.o.SourceAccess != nil {
		out.SourceAccess = r.o.SourceAccess()
	}
	if r.o.Writer != nil {
		out.Writer = r.o.Writer()
	}
	if r.o.Queries != nil {
		out.Queries = r.o.Queries()
	}
	if r.o.BufferPoolLoad != nil {
		out.BufferPoolLoad = r.o.BufferPoolLoad()
	}
	if r.o.ErrantCopy != nil {
		out.ErrantCopy = r.o.ErrantCopy()
	}
	if r.o.Executable != nil {
		out.Executable = r.o.Executable()
	}
	if r.o.Upgrade != nil {
		out.Upgrade = r.o.Upgrade()
	}
	if r.o.Schemas != nil {
		out.Schemas = r.o.Schemas()
	}
	if r.o.Settings != nil {
		out.Settings = r.o.Settings()
	}
	if r.o.Reasserts != nil {
		out.Role.Reasserts = r.o.Reasserts()
	}
}

func serverOf(st mysqld.State, version string) protocol.Server {
	return protocol.Server{
		State: st.Server, Since: st.Since, Version: version,
		Restarts: st.Restarts, EndsInARow: st.InARow, FailedStarts: st.FailedStarts,
		LastExit: st.LastExit, LastSignal: st.LastSignal, LastError: st.LastError,
		DamagedExits: st.DamagedExits, Damage: st.Damage,
	}
}

// WritablePrimary reports whether r describes a primary that accepts writes.
func WritablePrimary(r protocol.Report) bool {
	return r.Role.Name == role.Primary && r.MySQL.Writable()
}

// LeadingPrimary is WritablePrimary, and is also true for the read-only primary of a replica cluster.
func LeadingPrimary(r protocol.Report) bool { return r.Role.Name == role.Primary && r.Leads() }
