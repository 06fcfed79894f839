package role

// These are numbers of readings, which are 100 ms apart. Logins are limited about 500 ms after a commit began
// to wait, which is before a query timeout of one second.
const (
	// probeReadings is how long the replicas have to answer.
	probeReadings = 3
	// muteReadings applies instead if only a replica's kernel answers. That replica may be short of CPU.
	muteReadings = 50
	// reprobeReadings applies once a replica has answered in this stall. A large transaction may saturate the network.
	reprobeReadings = 15
)

// LapseReading has a primary's semi-sync counters.
type LapseReading struct {
	// Active is false while commits do not wait for acknowledgements.
	Active bool
	// Waiting counts the sessions that wait for an acknowledgement, and Replicas the connected semi-sync replicas.
	Waiting, Replicas uint64
	// Acknowledged and Unacknowledged count the commits that have finished with and without one.
	Acknowledged, Unacknowledged uint64
}

// ReplicaContact is the best that a probe has found out about the replicas that acknowledge.
type ReplicaContact int

const (
	// NoContact means that each is unreachable, stopped or no acker.
	NoContact ReplicaContact = iota
	// Mute means that one accepts connections, but neither its mysqld nor its manager has responded.
	Mute
	// Answered means that the mysqld of one has responded.
	Answered
	// Undelivered means that the network delivers no replication stream. It overrides what a probe has found.
	Undelivered
)

// CommitStall decides from successive readings whether logins are limited. The zero value has seen none.
type CommitStall struct {
	last LapseReading
	// pending is true if commits were waiting at the last reading, or had just stopped without an acknowledgement.
	pending bool
	// probed is the age of the current probe in readings, counting the one that starts it; 0 if there is none.
	probed int
	// wasAnswered is true if an earlier probe of this stall was answered.
	wasAnswered bool
	// Limited is true while logins must be limited.
	Limited bool
}

// StartsProbe reports whether the last reading calls for a new probe.
func (s CommitStall) StartsProbe() bool { return s.probed == 1 }

// Probes reports whether the current probe is still needed.
func (s CommitStall) Probes() bool { return s.probed > 1 }

// Pending reports whether commits were waiting at the last reading.
func (s CommitStall) Pending() bool { return s.pending }

// Observe returns the state after a reading. found is the result of the current probe so far.
func (s CommitStall) Observe(now LapseReading, found ReplicaContact) CommitStall {
	pending := now.Waiting > 0 || now.Active && now.Unacknowledged > s.last.Unacknowledged
	if !pending || !s.pending || now.Acknowledged != s.last.Acknowledged {
		return CommitStall{last: now, pending: pending}
	}
	s.last = now
	if now.Replicas == 0 {
		found, s.wasAnswered = NoContact, false
	}
	switch {
	case s.Limited:
	case s.probed >= probeReadings && found == Answered:
		s.probed, s.wasAnswered = 1, true
	case s.probed >= s.timeout(found):
		s.probed, s.Limited = 0, true
	default:
		s.probed++
	}
	return s
}

// timeout returns how many readings a probe without an answer may take.
func (s CommitStall) timeout(found ReplicaContact) int {
	switch {
	case found == Undelivered:
		return 0
	case found == Mute:
		return muteReadings
	case s.wasAnswered:
		return reprobeReadings
	}
	return probeReadings
}
