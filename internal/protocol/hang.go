package protocol

// Hang is the way in which a mysqld process exists but makes no progress. It is empty for one that works, however
// slowly, or waits for a client's lock or a replica.
type Hang string

// The kinds of hang.
const (
	// HangStopped: a signal or a debugger has stopped the process.
	HangStopped Hang = "stopped"
	// HangDisk: a write to one of its volumes does not return, and the device completes no other.
	HangDisk Hang = "disk"
	// HangUnresponsive: it answers no query and no new connection, and writes nothing.
	HangUnresponsive Hang = "unresponsive"
	// HangCommits: it answers, but a commit does not return, and it writes nothing.
	HangCommits Hang = "commits"
)

// Describe returns the evidence for a hang.
func (h Hang) Describe() string {
	switch h {
	case HangStopped:
		return "its process is stopped"
	case HangDisk:
		return "its disk completes no write"
	case HangUnresponsive:
		return "it neither responds nor writes"
	case HangCommits:
		return "its commits do not complete, and wait for no lock or replica"
	}
	return string(h)
}

// Hung reports whether the instance's server hangs. r may be nil.
func (r *Report) Hung() bool { return r != nil && r.Server.Hang != "" }
