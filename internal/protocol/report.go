package protocol

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Paths of the control API.
const (
	// PathStatus answers GET with one Report. With ?watch=true it streams Reports as JSON lines: the current one at
	// once, then one per change and at least one every WatchHeartbeat.
	PathStatus = "/v1/status"
	// PathSemiSync takes PUT of a SemiSyncSettings. Only the operator may call it.
	PathSemiSync = "/v1/semisync"
	// PathVouch takes POST of a VouchQuestion and answers with a VouchAnswer. Only the instance that the request names
	// may call it.
	PathVouch = "/v1/lease/vouch"
)

// WatchHeartbeat is the longest interval between two reports of a watch. A reader that receives nothing for SilentAfter
// treats the instance as unreachable.
const (
	WatchHeartbeat = 2 * time.Second
	SilentAfter    = 3 * WatchHeartbeat
)

// MaxReport bounds one report, in bytes. GTID sets can be long.
const MaxReport = 16 << 20

// RefreshTimeout bounds one round of the operator's queries to all instances of a Cluster.
const RefreshTimeout = time.Second

// StalledAfter is how long commits may wait without any acknowledgement before an acker counts as lost. It is about a
// hundred times the latency of an acknowledgement.
const StalledAfter = 300 * time.Millisecond

// ServerState is the state of the mysqld process.
type ServerState string

// The states of the server.
const (
	// ServerProvisioning: the data directory is being created; clients cannot connect.
	ServerProvisioning ServerState = "provisioning"
	// ServerStarting: mysqld was started and does not accept connections yet.
	ServerStarting ServerState = "starting"
	// ServerRunning: mysqld responds.
	ServerRunning ServerState = "running"
	// ServerDown: mysqld exited and will be restarted after a delay, or cannot be started.
	ServerDown ServerState = "down"
	// ServerFenced: the instance is fenced; mysqld is kept stopped until the fence is lifted.
	ServerFenced ServerState = "fenced"
	// ServerStopping: mysqld is being stopped on purpose.
	ServerStopping ServerState = "stopping"
)

// Report is the state of an instance manager and its server at one moment. A value that could not be read is absent,
// never zero: MySQL is nil unless the server responded.
type Report struct {
	// Instance and PodUID identify the sender, and ClusterUID its Cluster.
	Instance   string `json:"instance"`
	PodUID     string `json:"podUID"`
	ClusterUID string `json:"clusterUID"`
	// Sequence grows with each report of one manager process, Boot identifies that process.
	Boot     string `json:"boot"`
	Sequence uint64 `json:"sequence"`
	// ReadAt is when the facts were read, by the instance's clock. It is only for display; the recipient measures age
	// by its own clock.
	ReadAt time.Time `json:"readAt"`
	// ManagerVersion is the version of the instance manager.
	ManagerVersion string `json:"managerVersion"`
	// Protocol is the manager's Version; 0 for one that reports none.
	Protocol int32 `json:"protocol,omitempty"`
	// Executable is absent if the manager cannot be upgraded in place.
	Executable *Executable `json:"executable,omitempty"`
	// Stopping is true once the manager has been asked to stop. The API server may learn of a node shutdown only later.
	Stopping bool `json:"stopping,omitempty"`

	Server Server `json:"server"`
	// Volumes are the file systems that the server writes its data and logs to; empty when they could not be read.
	Volumes   []Volume   `json:"volumes,omitempty"`
	Provision *Provision `json:"provision,omitempty"`
	MySQL     *MySQL     `json:"mysql,omitempty"`
	// Binlogs is absent before the first check.
	Binlogs *Binlogs `json:"binlogs,omitempty"`
	// Heartbeat is absent while the heartbeat is disabled.
	Heartbeat *Heartbeat `json:"heartbeat,omitempty"`
	Role      Role       `json:"role"`
	Lease     Lease      `json:"lease"`
	// Certificates are those in use. It is absent while there are none.
	Certificates *Certificates `json:"certificates,omitempty"`
	// Archive is present while the Cluster has a backup store.
	Archive *Archive `json:"archive,omitempty"`
	// StoreAccess is absent without a backup store, and before the first check.
	StoreAccess *StoreAccess `json:"storeAccess,omitempty"`
	// Recovered is present on the instance whose data came from a backup.
	Recovered *Recovered `json:"recovered,omitempty"`
	// Accounts is the state of the internal accounts.
	Accounts *Accounts `json:"accounts,omitempty"`
	// Passwords is absent until the operator has sent this manager the passwords.
	Passwords *PasswordsReport `json:"passwords,omitempty"`
	// Settings is absent until the running server has been read.
	Settings *Settings `json:"settings,omitempty"`
	// Queries is absent while the manager has no custom queries.
	Queries *Queries `json:"queries,omitempty"`
	// Schemas is absent while there is nothing to report.
	Schemas *Schemas `json:"schemas,omitempty"`
	// Upgrade is what a change of series depends on.
	Upgrade *Upgrade `json:"upgrade,omitempty"`
	// BufferPoolLoad is present while the server reloads its buffer pool.
	BufferPoolLoad *BufferPoolLoad `json:"bufferPoolLoad,omitempty"`
	// Preflight is present only in a writable primary's answer to the operator's query, never in a stream.
	Preflight *Preflight `json:"preflight,omitempty"`
	// Membership is present with Group Replication.
	Membership *Membership `json:"membership,omitempty"`
	// Withheld is the pending revocation, once the primary can rely on no grant of this instance any more.
	Withheld api.RevocationID `json:"withheld,omitempty"`
	// PrimaryContact is present on a replica that probes the primary.
	PrimaryContact *PrimaryContact `json:"primaryContact,omitempty"`
	// Partition is present on a semi-sync replica that cannot connect to the primary.
	Partition *Partition `json:"partition,omitempty"`
	// Lapse is present while this volume may have the only copy of a commit that a client saw succeed.
	Lapse *Lapse `json:"lapse,omitempty"`
	// Rewind is present if this volume's binary log has been rewound.
	Rewind *Rewind `json:"rewind,omitempty"`
	// ErrantCopy is present once this manager has tried to save another instance's errant transactions.
	ErrantCopy *ErrantCopy `json:"errantCopy,omitempty"`
	// SourceAccess is the version of the last SourceAccess that this manager has received.
	SourceAccess SourceAccessVersion `json:"sourceAccess,omitempty"`
	// Following is present on the primary of a replica cluster.
	Following *Following `json:"following,omitempty"`
	// HeldEvents is a short list of the scheduled events that stay disabled until the user decides. It is absent until a
	// writable primary has checked, and empty if there are none.
	HeldEvents *string `json:"heldEvents,omitempty"`
	// Writer is absent without spec.replica, and after a demotion.
	Writer *Writer `json:"writer,omitempty"`
}

// Certificates holds the fingerprints (pki.Fingerprint) of the certificates in use. A certificate is in use once the
// manager has read it and a running server has reloaded it.
type Certificates struct {
	// Manager is the control API's certificate, Server is mysqld's, and Replication is the client certificate with
	// which mysqld logs in as a replica.
	Manager     string              `json:"manager"`
	Server      string              `json:"server,omitempty"`
	Replication string              `json:"replication,omitempty"`
	Trusted     TrustedCertificates `json:"trusted"`
}

// TrustedCertificates holds the fingerprints of the values in the Secret of trusted CAs. Each is empty while its value
// is missing.
type TrustedCertificates struct {
	Control string `json:"control,omitempty"`
	Servers string `json:"servers,omitempty"`
	Clients string `json:"clients,omitempty"`
}

// Heartbeat is what an instance derives from the primary's heartbeat writes.
type Heartbeat struct {
	// LagMillis is the age of the latest primary's newest heartbeat that this replica has applied. It compares this
	// node's clock with the primary's. It is absent on the primary, and while no heartbeat can be read.
	LagMillis *int64 `json:"lagMillis,omitempty"`
	// WaitingMillis is how long the pending heartbeat write has waited, such as for acknowledgements, or 0. StampError
	// is why the last write failed. Only the primary sets them.
	WaitingMillis int64  `json:"waitingMillis,omitempty"`
	StampError    string `json:"stampError,omitempty"`
	// Unacknowledged is true if the heartbeat write is skipped because too few replicas are connected to acknowledge
	// it.
	Unacknowledged bool `json:"unacknowledged,omitempty"`
	// Passive reports whether the flavor writes no heartbeat (ADR 18). LagMillis is then the age of the newest sample of
	// the primary's position that this replica has executed, and WaitingMillis how long acknowledgements have been missing.
	Passive bool `json:"passive,omitempty"`
}

// Coarse returns the heartbeat without the values that only grow with time.
func (h *Heartbeat) Coarse() *Heartbeat {
	if h == nil {
		return nil
	}
	return &Heartbeat{StampError: h.StampError}
}

// commitsWaitAfter is how long a heartbeat write may take before all commits count as blocked.
const commitsWaitAfter = 5 * time.Second

// CommitsWait reports whether a primary's commits are blocked by something other than acknowledgements: a lock, disk
// I/O, or a full volume, which mysqld rechecks once a minute. It is false without heartbeat writes.
func (r *Report) CommitsWait() bool {
	return r.stampWaits() && !r.Heartbeat.Unacknowledged && r.MySQL.SemiSync.Waiting == 0
}

// AcksMissing reports whether a primary's commits wait for acknowledgements that do not come, or the next commit would.
// It is false without heartbeat writes, and while the replicas of a new primary are about to connect.
func (r *Report) AcksMissing() bool {
	return r.stampWaits() && (r.MySQL.SemiSync.Waiting > 0 || !r.MySQL.SemiSync.CanAcknowledge())
}

func (r *Report) stampWaits() bool {
	return r != nil && r.Heartbeat != nil && r.MySQL != nil && r.Heartbeat.WaitingMillis >= commitsWaitAfter.Milliseconds()
}

// Lag returns a replica's lag. known is false on a primary and without a measurement.
func (r *Report) Lag() (lag time.Duration, known bool) {
	if r == nil || r.Heartbeat == nil || r.Heartbeat.LagMillis == nil {
		return 0, false
	}
	return time.Duration(*r.Heartbeat.LagMillis) * time.Millisecond, true
}

// ConfigInvalid replaces the hash if no my.cnf can be rendered from the spec.
const ConfigInvalid = "invalid"

// NotStarted is the prefix of LastExit if the process could not be created.
const NotStarted = "not started: "

// Server is the state of the mysqld process.
type Server struct {
	State ServerState `json:"state"`
	// Since is when this state began.
	Since time.Time `json:"since"`
	// Version is the server's version text, when known.
	Version string `json:"version,omitempty"`
	// Restarts counts the server's unexpected exits since the manager started. EndsInARow counts those since it last
	// ran for a minute or was stopped on purpose. FailedStarts counts those since it last responded or was stopped on
	// purpose.
	Restarts     int `json:"restarts,omitempty"`
	EndsInARow   int `json:"endsInARow,omitempty"`
	FailedStarts int `json:"failedStarts,omitempty"`
	// LastExit is how the server last exited. LastError is the last error in its log since it last became ready or was
	// stopped on purpose.
	LastExit  string `json:"lastExit,omitempty"`
	LastError string `json:"lastError,omitempty"`
	// LastSignal is the number of the signal that last killed the server. It is 0 if the server exited by itself.
	LastSignal int `json:"lastSignal,omitempty"`
	// ShutDown is true if the server was shut down as the primary, and not by its manager. Commits that were waiting for
	// acknowledgements then return as successful. It lasts until the primary is replaced or reports the lapse.
	ShutDown bool `json:"shutDown,omitempty"`
	// DamagedExits counts the consecutive unexpected exits before which the server reported a damaged InnoDB file, and
	// no other cause. Damage is its last such error. Both are zero once it has run for a minute.
	DamagedExits int    `json:"damagedExits,omitempty"`
	Damage       string `json:"damage,omitempty"`
	// LoginRefused is true if a starting server responds but rejects the manager's login, because the password in the
	// Secret is not the account's.
	LoginRefused bool `json:"loginRefused,omitempty"`
	// Hang is set while the process makes no progress. Busy is true while it works, but Report.MySQL cannot be read. Older
	// managers report neither.
	Hang Hang `json:"hang,omitempty"`
	Busy bool `json:"busy,omitempty"`
	// StartDelay is what a crashed instance waits for before or after it starts mysqld. State is ServerStarting meanwhile.
	StartDelay string `json:"startDelay,omitempty"`
	// ConfigHash is the hash of the my.cnf in effect in the running server. WantedConfigHash is the hash of the my.cnf
	// rendered from this instance's revision. They differ until a reload or a restart.
	ConfigHash       string `json:"configHash,omitempty"`
	WantedConfigHash string `json:"wantedConfigHash,omitempty"`
	// ConfigError is why the server would not start with the current spec: no my.cnf can be rendered, or mysqld
	// rejected it in a validation run. That is checked even while this instance has an earlier revision.
	// ConfigGeneration is the latest generation of the Cluster that was checked, or 0.
	ConfigError      string `json:"configError,omitempty"`
	ConfigGeneration int64  `json:"configGeneration,omitempty"`
	// Reload is absent until the manager knows what is wanted.
	Reload *Reload `json:"reload,omitempty"`
}

// Outdated reports whether the server's my.cnf differs from the one that the current spec renders. It is false unless
// both are known.
func (s Server) Outdated() bool {
	return s.ConfigHash != "" && s.WantedConfigHash != "" && s.ConfigHash != s.WantedConfigHash
}

// NoRoom returns why the server cannot write to its volumes, or "" if it can or that is unknown.
func (r *Report) NoRoom() string {
	if r == nil {
		return ""
	}
	for _, v := range r.Volumes {
		if why := v.Trouble(); why != "" {
			return why
		}
	}
	if r.Server.Hang == HangDisk {
		return HangDisk.Describe()
	}
	return ""
}

// CoarseVolumes reduces volumes to whether the server can write to them.
func CoarseVolumes(list []Volume) []Volume {
	out := make([]Volume, 0, len(list))
	for _, v := range list {
		out = append(out, Volume{Name: v.Name, ReadOnly: v.ReadOnly, Full: v.Full, Hangs: v.Hangs, Stalled: v.Stalled, Error: v.Error})
	}
	return out
}

// The provisioning steps.
const (
	// StepLocking: the volume is not locked yet, so it has not been checked for data.
	StepLocking = "locking"
	// StepWaiting: something else must happen first.
	StepWaiting = "waiting"
	// StepFenced: provisioning is suspended while the instance is fenced.
	StepFenced = "fenced"
	// StepInitialising: an empty server is initialized, or populated as the Cluster specifies.
	StepInitialising = "initialising"
	// StepCloning: another instance's data is copied.
	StepCloning = "cloning"
	// StepRestarting: the server starts on the copied data.
	StepRestarting = "restarting"
	// StepPlanning: a recovery reads the store's catalog.
	StepPlanning = "planning"
	// StepRestoring: a base backup is downloaded.
	StepRestoring = "restoring"
	// StepReplaying: archived transactions are applied.
	StepReplaying = "replaying"
	// StepCheckingSource: the source of a replica cluster is checked before it is copied.
	StepCheckingSource = "checkingSource"
	// StepDumping: the source's rows are copied.
	StepDumping = "dumping"
)

// Provision is the progress of creating the data directory. It is absent once that is complete.
type Provision struct {
	// Step is one of the steps above, or the reason of a refusal.
	Step string `json:"step"`
	// Percent of a clone, 0 to 100.
	Percent int32 `json:"percent,omitempty"`
	// SecondsLeft estimates the rest of a clone; 0 if unknown.
	SecondsLeft int64 `json:"secondsLeft,omitempty"`
	// Donor is the instance that is cloned.
	Donor string `json:"donor,omitempty"`
	// Stalled is true if a clone has received no data for several seconds.
	Stalled bool `json:"stalled,omitempty"`
	// Attempts counts the tries, LastError is why the last one failed.
	Attempts  int32  `json:"attempts,omitempty"`
	LastError string `json:"lastError,omitempty"`
	// Cause classifies LastError during a recovery.
	Cause Cause `json:"cause,omitempty"`
	// Recovery is the progress of StepRestoring and StepReplaying.
	Recovery *Progress `json:"recovery,omitempty"`
	// Snapshot is the VolumeSnapshot from which a recovery needs a new data volume.
	Snapshot string `json:"snapshot,omitempty"`
	// NeededBytes is the size of the data volume that a recovery waits for.
	NeededBytes int64 `json:"neededBytes,omitempty"`
	// VolumeOf is the UID of the other Cluster whose data is on the volume, while the manager refuses it for that reason.
	VolumeOf string `json:"volumeOf,omitempty"`
	// Source lists every reason why the source of a replica cluster cannot be copied. It is nil if none is known.
	Source *SourceProblems `json:"source,omitempty"`
}

// Unseen reports whether the volume has not been checked yet. Its data may be complete.
func (p *Provision) Unseen() bool { return p != nil && p.Step == StepLocking }

// Busy reports whether provisioning is in progress or suspended by the user. It has no time limit, because the
// provisioner applies its own.
func (p *Provision) Busy() bool {
	if p == nil {
		return false
	}
	switch p.Step {
	case StepInitialising, StepCloning, StepRestarting, StepFenced, StepPlanning, StepRestoring, StepReplaying, StepDumping, StepImporting,
		StepChecking:
		return true
	}
	return false
}
