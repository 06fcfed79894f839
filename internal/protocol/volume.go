package protocol

// Volume is a file system that the server writes to.
type Volume struct {
	// Name is VolumeData, or VolumeBinlog where the binary logs have one of their own.
	Name string `json:"name"`
	// SizeBytes is the total size. AvailableBytes is what the server can still use, without the blocks reserved for
	// root.
	SizeBytes      uint64 `json:"sizeBytes"`
	AvailableBytes uint64 `json:"availableBytes"`
	// ReadOnly is true if the file system is read-only, as after a disk error. Full is true if it is out of space; see
	// JudgeVolumes.
	ReadOnly bool `json:"readOnly,omitempty"`
	Full     bool `json:"full,omitempty"`
	// Hangs is true if a write from several seconds ago has not reached the disk yet.
	Hangs bool `json:"hangs,omitempty"`
	// Stalled reports whether the volume was full and has space again, but mysqld still waits to retry a write to its
	// binary log. It does that once a minute, and commits nothing meanwhile.
	Stalled bool `json:"stalled,omitempty"`
	// Error is the disk's write error, or empty if writes succeed. See JudgeVolumes.
	Error string `json:"error,omitempty"`
	// WroteAgoMillis is the time since the last successful test write began, so one that waited out a pause is old when
	// it returns.
	WroteAgoMillis *int64 `json:"wroteAgoMillis,omitempty"`

	// strikes is the score of recent write errors.
	strikes int
}

// Names of volumes.
const (
	VolumeData   = "data"
	VolumeBinlog = "binlog"
)

// A volume with less than fullBelow bytes free is full: commits wait for disk space for the binary log. It stays full
// until freeAgainAbove bytes are free, so that a volume shared with other writers does not flap.
const (
	fullBelow      = 1 << 20
	freeAgainAbove = 16 << 20
)

// A disk counts as failed after several consecutive errors, or after sporadic errors over a longer time. It recovers
// after many successful writes. One error does not prove a failure, and one success does not prove that a dying disk
// has recovered.
const (
	strike    = 4
	failsFrom = 3 * strike
	strikesUp = 10 * strike
)

// JudgeVolumes marks the volumes in now that are full or failing. The result depends on their state in before.
func JudgeVolumes(now, before []Volume) []Volume {
	was := map[string]Volume{}
	for _, v := range before {
		was[v.Name] = v
	}
	for i := range now {
		v, old := &now[i], was[now[i].Name]
		unread := v.Error != "" && v.SizeBytes == 0
		v.Full = !unread && (v.AvailableBytes < fullBelow || old.Full && v.AvailableBytes < freeAgainAbove)
		if v.Error != "" {
			v.strikes = min(old.strikes+strike, strikesUp)
		} else {
			v.strikes = max(old.strikes-1, 0)
		}
		switch fails := old.Error != "" && v.strikes > 0 || v.strikes >= failsFrom; {
		case !fails:
			v.Error = ""
		case v.Error == "":
			v.Error = old.Error
		}
	}
	return now
}

// Trouble returns why the server cannot write to the volume, or "".
func (v Volume) Trouble() string {
	switch {
	case v.ReadOnly:
		return "its " + v.Name + " volume is read-only"
	case v.Full:
		return "its " + v.Name + " volume is full"
	case v.Hangs:
		return "its " + v.Name + " volume does not answer"
	case v.Error != "":
		return "its " + v.Name + " volume fails: " + v.Error
	case v.Stalled:
		return "its " + v.Name + " volume was full, and mysqld has not resumed writing"
	}
	return ""
}
