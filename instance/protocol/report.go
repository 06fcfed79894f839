package protocol

import (
	"time"

	"cnmsql.co/operator/instance/gtid"
)

// Paths of the control API.
const (
	// PathStatus answers GET with one Report; with ?watch=true with a stream of them as JSON lines: the
	// present one at once, then one per change and at least one every WatchHeartbeat.
	PathStatus = "/v1/status"
	// PathSemiSync takes PUT of a SemiSyncSettings. The operator only.
	PathSemiSync = "/v1/semisync"
	// PathVouch takes POST of a VouchQuestion and answers with a VouchAnswer. Only the instance that the
	// question names.
	PathVouch = "/v1/lease/vouch"
)

// WatchHeartbeat is the longest time between two reports of a watch. A reader that hears nothing for SilentAfter takes the
// instance as silent.
const (
	WatchHeartbeat = 2 * time.Second
	SilentAfter    = 3 * WatchHeartbeat
)

// MaxReport bounds one report, in bytes: sets of transactions can be long.
const MaxReport = 16 << 20

// RefreshTimeout bounds one round of the operator's questions to all instances of a Cluster.
const RefreshTimeout = time.Second

// StalledAfter is for how long commits may wait without one being acknowledged before a replica counts as lost that should
// acknowledge: about a hundred times what an acknowledgement takes.
const StalledAfter = 300 * time.Millisecond

// ServerState is the state of the mysqld process.
type ServerState string

// The states of the server.
const (
	// ServerProvisioning: the data directory is being made; clients cannot connect.
	ServerProvisioning ServerState = "provisioning"
	// ServerStarting: mysqld was started and does not accept connections yet.
	ServerStarting ServerState = "starting"
	// ServerRunning: mysqld answers.
	ServerRunning ServerState = "running"
	// ServerDown: mysqld ended and will be started again after a pause, or cannot be started.
	ServerDown ServerState = "down"
	// ServerFenced: the instance is fenced; mysqld was stopped and is not started before that ends.
	ServerFenced ServerState = "fenced"
	// ServerStopping: mysqld is being stopped on purpose.
	ServerStopping ServerState = "stopping"
)

// Report is everything that an instance manager says of itself and its server at one moment. A fact that
// could not be read is absent, never zero: the MySQL part is nil unless the server answered.
type Report struct {
	// Instance and PodUID are who speaks; ClusterUID is of the Cluster it belongs to.
	Instance   string `json:"instance"`
	PodUID     string `json:"podUID"`
	ClusterUID string `json:"clusterUID"`
	// Sequence grows with each report of one manager process, Boot identifies that process.
	Boot     string `json:"boot"`
	Sequence uint64 `json:"sequence"`
	// ReadAt is when the facts were read, by the instance's clock. For people; age is judged by the receiver.
	ReadAt time.Time `json:"readAt"`
	// ManagerVersion is the version of the instance manager.
	ManagerVersion string `json:"managerVersion"`
	// Capabilities are the optional features of this manager.
	Capabilities []Capability `json:"capabilities,omitempty"`
	// Stopping reports whether the manager was told to end. The API server may learn only afterwards that its machine shuts down.
	Stopping bool `json:"stopping,omitempty"`

	Server Server `json:"server"`
	// Volumes are the file systems that the server writes its data and logs to; empty when they could not be read.
	Volumes   []Volume   `json:"volumes,omitempty"`
	Provision *Provision `json:"provision,omitempty"`
	MySQL     *MySQL     `json:"mysql,omitempty"`
	// Heartbeat is absent while the heartbeat is disabled.
	Heartbeat *Heartbeat `json:"heartbeat,omitempty"`
	Role      Role       `json:"role"`
	Lease     Lease      `json:"lease"`
	// Certificates are those in use; absent while there are none, and of a manager that does not tell.
	Certificates *Certificates `json:"certificates,omitempty"`
	// Archive is present while the Cluster has a backup store. Older managers report it only with archiving, or never.
	Archive *Archive `json:"archive,omitempty"`
	// StoreAccess is absent without a backup store, before the first check, and without CapabilityStoreCheck.
	StoreAccess *StoreAccess `json:"storeAccess,omitempty"`
	// Recovered is present on the instance whose data came from a backup.
	Recovered *Recovered `json:"recovered,omitempty"`
	// Accounts is the state of the internal accounts, unless the manager is too old to check them.
	Accounts *Accounts `json:"accounts,omitempty"`
	// Passwords is absent until the operator has sent this manager the passwords.
	Passwords *PasswordsReport `json:"passwords,omitempty"`
	// Settings is absent until the running server has been read, and if the manager is too old to read them.
	Settings *Settings `json:"settings,omitempty"`
	// Queries is absent while the manager has no custom queries.
	Queries *Queries `json:"queries,omitempty"`
	// Upgrade is absent if the manager lacks CapabilityUpgradeCheck.
	Upgrade *Upgrade `json:"upgrade,omitempty"`
	// BufferPoolLoad is present while the server reloads its buffer pool. Older managers never report it.
	BufferPoolLoad *BufferPoolLoad `json:"bufferPoolLoad,omitempty"`
	// Membership is present with Group Replication.
	Membership *Membership `json:"membership,omitempty"`
}

// Certificates are fingerprints (pki.Fingerprint) of the certificates that a manager and its server use: those that they have
// read and, where it runs, the server was told of.
type Certificates struct {
	// Manager is of the one that the control API shows, Server of the server's, Replication of the one by which the
	// server logs in as a replica.
	Manager     string              `json:"manager"`
	Server      string              `json:"server,omitempty"`
	Replication string              `json:"replication,omitempty"`
	Trusted     TrustedCertificates `json:"trusted"`
}

// TrustedCertificates are fingerprints of the values in the Secret of trusted authorities, each empty while it is not there.
type TrustedCertificates struct {
	Control string `json:"control,omitempty"`
	Servers string `json:"servers,omitempty"`
	Clients string `json:"clients,omitempty"`
}

// Heartbeat is what an instance knows by the stamps that the primary writes.
type Heartbeat struct {
	// LagMillis is how old the newest stamp of the latest primary is that this replica has applied: by this machine's
	// clock, of a time by the primary's. Absent on the primary, and while there is no stamp or it cannot be read.
	LagMillis *int64 `json:"lagMillis,omitempty"`
	// WaitingMillis is how long a stamp has waited, as other commits may wait for acknowledgements; 0 when none
	// does. StampError is why the last one could not be written. Both are the primary's.
	WaitingMillis int64  `json:"waitingMillis,omitempty"`
	StampError    string `json:"stampError,omitempty"`
	// Unacknowledged reports whether the stamp is not begun, because nobody would acknowledge it.
	Unacknowledged bool `json:"unacknowledged,omitempty"`
	// Passive reports whether the flavor writes no heartbeat (ADR 18). LagMillis is then the age of the newest sample of
	// the primary's position that this replica has executed, and WaitingMillis how long acknowledgements have been missing.
	Passive bool `json:"passive,omitempty"`
}

// Coarse is what is known without what only grows with time.
func (h *Heartbeat) Coarse() *Heartbeat {
	if h == nil {
		return nil
	}
	return &Heartbeat{StampError: h.StampError}
}

// commitsWaitAfter is how long a stamp may take before all commits count as waiting.
const commitsWaitAfter = 5 * time.Second

// CommitsWait reports whether commits wait on a primary, and not for acknowledgements: for room on a volume, which a server that
// found none looks for once a minute, for a lock, or for the disk. False where nobody stamps.
func (r *Report) CommitsWait() bool {
	return r.stampWaits() && !r.Heartbeat.Unacknowledged && r.MySQL.SemiSync.Waiting == 0
}

// AcksMissing reports whether commits wait on a primary for acknowledgements that do not come, or the next one would. False
// where nobody stamps, and while the replicas of a new primary are about to connect.
func (r *Report) AcksMissing() bool {
	return r.stampWaits() && (r.MySQL.SemiSync.Waiting > 0 || !r.MySQL.SemiSync.CanAcknowledge())
}

func (r *Report) stampWaits() bool {
	return r != nil && r.Heartbeat != nil && r.MySQL != nil && r.Heartbeat.WaitingMillis >= commitsWaitAfter.Milliseconds()
}

// Lag is how far a replica is behind; known is false on a primary, and where there is no reading.
func (r *Report) Lag() (lag time.Duration, known bool) {
	if r == nil || r.Heartbeat == nil || r.Heartbeat.LagMillis == nil {
		return 0, false
	}
	return time.Duration(*r.Heartbeat.LagMillis) * time.Millisecond, true
}

// ConfigInvalid stands in the place of a hash for a specification that no my.cnf can be made from.
const ConfigInvalid = "invalid"

// NotStarted begins the LastExit of a server for which there was not even a process.
const NotStarted = "not started: "

// Server is the state of the mysqld process.
type Server struct {
	State ServerState `json:"state"`
	// Since is when this state began.
	Since time.Time `json:"since"`
	// Version is the server's version text, when known.
	Version string `json:"version,omitempty"`
	// Restarts counts the unintended ends of the server since the manager started, EndsInARow those since it last ran for a
	// minute or was ended on purpose, FailedStarts those since it last answered or was ended on purpose.
	Restarts     int `json:"restarts,omitempty"`
	EndsInARow   int `json:"endsInARow,omitempty"`
	FailedStarts int `json:"failedStarts,omitempty"`
	// LastExit says how the server last ended, LastError quotes the last error line of its log since it last began to
	// answer or was ended on purpose.
	LastExit  string `json:"lastExit,omitempty"`
	LastError string `json:"lastError,omitempty"`
	// LastSignal is the number of the signal that last killed the server. It is 0 if the server exited by itself, and
	// in the reports of older managers.
	LastSignal int `json:"lastSignal,omitempty"`
	// LoginRefused reports whether a server that starts answers, and does not let its manager in: the password in the Secret is
	// another than the account's.
	LoginRefused bool `json:"loginRefused,omitempty"`
	// ConfigHash is of the my.cnf that is in effect in the running server; WantedConfigHash of what this instance's
	// revision renders to. They differ until a reload or a restart.
	ConfigHash       string `json:"configHash,omitempty"`
	WantedConfigHash string `json:"wantedConfigHash,omitempty"`
	// ConfigError is why the server would not start with what the present specification asks for: it renders to no my.cnf,
	// or mysqld was asked beforehand. That is checked even if this instance's revision is still an earlier one.
	// ConfigGeneration is the latest generation of the Cluster for which that is known; 0 when it never was.
	ConfigError      string `json:"configError,omitempty"`
	ConfigGeneration int64  `json:"configGeneration,omitempty"`
	// Reload is absent until the manager knows what is wanted, and without CapabilityReload.
	Reload *Reload `json:"reload,omitempty"`
}

// Outdated reports whether the server runs with another my.cnf than the present specification renders to, as far as both are known.
func (s Server) Outdated() bool {
	return s.ConfigHash != "" && s.WantedConfigHash != "" && s.ConfigHash != s.WantedConfigHash
}

// NoRoom says why the server cannot write to its volumes; empty when it can, or nobody knows.
func (r *Report) NoRoom() string {
	if r == nil {
		return ""
	}
	for _, v := range r.Volumes {
		if why := v.Trouble(); why != "" {
			return why
		}
	}
	return ""
}

// CoarseVolumes are volumes in no more detail than whether a server can write there.
func CoarseVolumes(list []Volume) []Volume {
	out := make([]Volume, 0, len(list))
	for _, v := range list {
		out = append(out, Volume{Name: v.Name, ReadOnly: v.ReadOnly, Full: v.Full, Hangs: v.Hangs, Stalled: v.Stalled, Error: v.Error})
	}
	return out
}

// The steps of a provisioning.
const (
	// StepLocking: the volume is not locked yet, so that nobody has looked whether it has data.
	StepLocking = "locking"
	// StepWaiting: something else must happen first.
	StepWaiting = "waiting"
	// StepFenced: nothing is made while the instance is fenced.
	StepFenced = "fenced"
	// StepInitialising: an empty server is made, or filled with what the Cluster asks for.
	StepInitialising = "initialising"
	// StepCloning: the primary's data are copied.
	StepCloning = "cloning"
	// StepRestarting: the server starts on the data that were copied.
	StepRestarting = "restarting"
	// StepPlanning: a recovery reads the store's catalog.
	StepPlanning = "planning"
	// StepRestoring: a base backup is downloaded.
	StepRestoring = "restoring"
	// StepReplaying: archived transactions are applied.
	StepReplaying = "replaying"
)

// Provision is the making of the data directory; absent once it is complete.
type Provision struct {
	// Step is one of the steps above, or the reason of a refusal.
	Step string `json:"step"`
	// Percent of a clone, 0 to 100.
	Percent int32 `json:"percent,omitempty"`
	// Stalled reports whether no byte of a clone has come for some seconds.
	Stalled bool `json:"stalled,omitempty"`
	// Attempts counts the tries, LastError is why the last one failed.
	Attempts  int32  `json:"attempts,omitempty"`
	LastError string `json:"lastError,omitempty"`
	// Cause classifies LastError during a recovery.
	Cause Cause `json:"cause,omitempty"`
	// Recovery is the progress of StepRestoring and StepReplaying.
	Recovery *Progress `json:"recovery,omitempty"`
	// VolumeOf is the UID of the other Cluster whose data is on the volume, while the manager refuses it for that reason.
	VolumeOf string `json:"volumeOf,omitempty"`
}

// Unseen reports whether nobody has looked at the data yet: they may be complete.
func (p *Provision) Unseen() bool { return p != nil && p.Step == StepLocking }

// Busy reports whether data are being made, or kept from that by a person, however long it takes: who makes them bounds it.
func (p *Provision) Busy() bool {
	if p == nil {
		return false
	}
	switch p.Step {
	case StepInitialising, StepCloning, StepRestarting, StepFenced, StepPlanning, StepRestoring, StepReplaying:
		return true
	}
	return false
}

// MySQL is what the running server answered.
type MySQL struct {
	ServerUUID string `json:"serverUUID"`
	// ReadOnly and SuperReadOnly are the server's variables.
	ReadOnly      bool `json:"readOnly"`
	SuperReadOnly bool `json:"superReadOnly"`
	// Offline reports whether the server refuses the sessions of clients.
	Offline bool `json:"offline,omitempty"`
	// Executed is gtid_executed, Purged gtid_purged.
	Executed gtid.Set `json:"executed"`
	Purged   gtid.Set `json:"purged"`
	// Committing is what a writable server has in its binary log, or is about to, and has not executed yet. Replicas may
	// have acknowledged it. It is empty on MariaDB, where Executed includes it.
	Committing gtid.Set `json:"committing,omitzero"`
	// Replicated is MariaDB's gtid_slave_pos. What Executed has beyond it was written on this server.
	Replicated gtid.Set `json:"replicated,omitzero"`
	// History identifies the numbering of these GTIDs. It grows when the primary's binary log is reset, and is 0 if unknown.
	History int64 `json:"history,omitempty"`
	// Replication is the state of the channel; nil when none is configured.
	Replication *Replication `json:"replication,omitempty"`
	SemiSync    SemiSync     `json:"semiSync"`
	// Group is present with Group Replication. Replication is then nil.
	Group *Group `json:"group,omitempty"`
	// RelayLogLost reports whether the server may have lost received transactions before it applied them, and has not
	// caught up with a primary since. It may have acknowledged more than it holds.
	RelayLogLost bool `json:"relayLogLost,omitempty"`
	// ReadOnlyBypassedBy lists the accounts and roles, other than the control account, that can write despite read_only.
	ReadOnlyBypassedBy []string `json:"readOnlyBypassedBy,omitempty"`
}

// Writable reports whether an ordinary client may write.
func (m *MySQL) Writable() bool { return m != nil && !m.ReadOnly && !m.SuperReadOnly }

// Settled reports whether the server is a writable primary, a connected replica or an ONLINE group member. No
// replication threads are about to start then.
func (m *MySQL) Settled() bool {
	return m != nil && (m.Writable() || m.Replication != nil && m.Replication.Connected || m.Group.Serves())
}

// Closed reports whether nobody writes, and nobody's commit is still to come. Either variable alone says less: while
// SET GLOBAL super_read_only = ON waits for statements that run, it shows as ON already.
func (m *MySQL) Closed() bool { return m != nil && m.ReadOnly && m.SuperReadOnly }

// Held is everything the server has, applied or not: the answer to every question "how far is it?".
func (m *MySQL) Held() gtid.Set {
	if m == nil {
		return gtid.Set{}
	}
	if m.Group != nil {
		return m.Executed.Union(m.Group.Received)
	}
	if m.Replication == nil {
		return m.Executed
	}
	return m.Executed.Union(m.Replication.Received)
}

// Strays are the transactions that a server which cannot be written to has made itself. They stay the same unless somebody
// writes there in spite of that.
func (m *MySQL) Strays() gtid.Set {
	return m.StraysIn(gtid.Timeline{})
}

// Steady is the facts without what changes while nothing happens.
func (m *MySQL) Steady() *MySQL {
	if m == nil || m.Replication == nil {
		return m
	}
	out, r := *m, *m.Replication
	r.HeartbeatAgeMillis, r.Queueing, r.SecondsBehind = 0, false, nil
	r.IOError = "" // it counts the attempts to connect; IOErrno stays
	out.Replication = &r
	return &out
}

// Coarse is what the server answered without what changes with time or with each transaction.
func (m *MySQL) Coarse() *MySQL {
	if m == nil {
		return nil
	}
	out := *m.Steady()
	out.Executed, out.Purged, out.Replicated = m.Strays(), gtid.Set{}, gtid.Set{}
	out.Committing, out.SemiSync.Waiting, out.Group = gtid.Set{}, 0, m.Group.coarse()
	if out.Replication != nil {
		r := *out.Replication
		r.Received = gtid.Set{}
		out.Replication = &r
	}
	return &out
}

// Unapplied is what was received and is not executed.
func (m *MySQL) Unapplied() gtid.Set {
	if m != nil && m.Group != nil {
		return m.Group.Received.Minus(m.Executed)
	}
	if m == nil || m.Replication == nil {
		return gtid.Set{}
	}
	return m.Replication.Received.Minus(m.Executed)
}

// ReceivedFrom is what was received while this server replicated from the one with that UUID; empty when its source is
// another, or none. All of it was the source's: that sent it, but for what is left from before this server was attached to it,
// which was compared with the source then. Changing the source makes the server forget the UUID until the new one has
// answered, even where the relay log stays.
func (m *MySQL) ReceivedFrom(serverUUID string) gtid.Set {
	if m == nil || m.Replication == nil || serverUUID == "" || m.Replication.SourceUUID != serverUUID {
		return gtid.Set{}
	}
	return m.Replication.Received
}

// SemiSync is the running server's semi-synchronous replication.
type SemiSync struct {
	// SourceEnabled and ReplicaEnabled are which sides are switched on.
	SourceEnabled  bool `json:"sourceEnabled"`
	ReplicaEnabled bool `json:"replicaEnabled"`
	// SourceMissing and ReplicaMissing report whether the side cannot be switched on: its plugin is not loaded.
	SourceMissing  bool `json:"sourceMissing,omitempty"`
	ReplicaMissing bool `json:"replicaMissing,omitempty"`
	// SourceActive is the source side's status: false while it commits without acknowledgements.
	SourceActive bool `json:"sourceActive"`
	// ReplicaActive reports whether this replica acknowledges.
	ReplicaActive bool `json:"replicaActive"`
	// Clients is how many replicas with semi-sync are connected; WaitFor how many must acknowledge. Outsiders are those of them that
	// are no instances, as account@host; only a server whose source side is on is asked for them.
	Clients   int      `json:"clients"`
	WaitFor   int      `json:"waitFor"`
	Outsiders []string `json:"outsiders,omitempty"`
	// TimeoutMillis is how long a commit waits for acknowledgements. CommitsUnsynced reports whether a commit may be answered
	// before it is on this server's disk, RelayLogUnsynced whether one may be acknowledged before.
	TimeoutMillis    int64 `json:"timeoutMillis,omitempty"`
	CommitsUnsynced  bool  `json:"commitsUnsynced,omitempty"`
	RelayLogUnsynced bool  `json:"relayLogUnsynced,omitempty"`
	// Waiting is how many sessions now wait for an acknowledgement. Stalled reports whether some have for StalledAfter while none
	// came; only a primary looks for that which waits for more than one replica.
	Waiting int  `json:"waiting"`
	Stalled bool `json:"stalled,omitempty"`
	// Done is how many commits have ended their waiting, for whoever reads the server itself.
	Done uint64 `json:"-"`
	// Lapses is how often the source side went off since the server started, by itself or by a statement.
	Lapses uint64 `json:"-"`
}

// CanAcknowledge reports whether a commit need not wait for replicas which are not there.
func (s SemiSync) CanAcknowledge() bool {
	return !s.SourceEnabled || !s.SourceActive || s.Clients >= s.WaitFor
}

// Names of roles that are neither the primary's nor a replica's.
const (
	// RoleNone: the instance is not up, or it is fenced.
	RoleNone = "none"
	// RoleLeaving: it knows that it is being removed, and receives nothing more from when its receiver has stopped.
	RoleLeaving = "leaving"
)

// Role is what the manager's role loop does.
type Role struct {
	// Name is primary, replica, RoleNone or RoleLeaving.
	Name string `json:"name"`
	// Generation is the currentPrimaryGeneration it acts in.
	Generation int64 `json:"generation"`
	// Doing is the step it is at, or what it waits for, in a sentence.
	Doing string `json:"doing,omitempty"`
	// ResumeRefused is why a former primary does not open for writes by itself.
	ResumeRefused string `json:"resumeRefused,omitempty"`
	// PromotionRefused is why the target of a transition does not take the role, with the attempt it is
	// about: another instance holds more, the applier stopped with an error.
	PromotionRefused        string `json:"promotionRefused,omitempty"`
	PromotionRefusedAttempt string `json:"promotionRefusedAttempt,omitempty"`
	// Errant is what this instance holds and the current primary does not; empty when contained or unknown.
	Errant gtid.Set `json:"errant"`
	// Reasserts is how often this manager process opened a running server again that somebody else had made
	// read-only.
	Reasserts int64 `json:"reasserts,omitempty"`
	// Attempt is the change of primary that it knows to be under way; empty when it knows of none, absent of a manager that
	// does not tell.
	Attempt *string `json:"attempt,omitempty"`
	// IntentAgeMillis is how old the manager's view of the Cluster is; -1 when it never had one.
	IntentAgeMillis int64 `json:"intentAgeMillis"`
}

// Lease is the manager's view of the primary lease.
type Lease struct {
	// Held reports whether this very Pod holds it and its deadline has not passed.
	Held bool `json:"held"`
	// RenewedAgoMillis is the age of the last successful renewal; -1 when never.
	RenewedAgoMillis int64 `json:"renewedAgoMillis"`
	// Fenced reports whether the manager made the server read-only because it could not renew.
	Fenced bool `json:"fenced,omitempty"`
	// Vouched reports whether it could not be renewed in time and is in force by the word of all other instances.
	Vouched bool `json:"vouched,omitempty"`
	// Peers are the instances that a holder asks before it goes on without a renewal: each of them promises
	// not to take the lease. Whoever is not among them has promised nothing. Absent when it holds no lease.
	Peers []string `json:"peers,omitempty"`
	// Vouching reports whether a holder may still accept writes by this instance's word: it vouched for one a moment ago, or was
	// started since and does not know. A holder needs the word of all, so one that says no shows that nobody writes by it.
	Vouching bool `json:"vouching,omitempty"`
	// Surrendered asks the operator to release the lease, because this manager is stopping and could not. Its server is
	// read-only or has exited, and this process never acquires the lease again.
	Surrendered bool `json:"surrendered,omitempty"`
}
