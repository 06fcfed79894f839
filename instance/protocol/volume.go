package protocol

// Volume is a file system that the server writes to.
type Volume struct {
	// Name is VolumeData, or VolumeBinlog where the binary logs have one of their own.
	Name string `json:"name"`
	// SizeBytes is the whole, AvailableBytes what the server may still use: not what is kept for root.
	SizeBytes      uint64 `json:"sizeBytes"`
	AvailableBytes uint64 `json:"availableBytes"`
	// ReadOnly reports whether nothing can be written, as after an error of the disk, and Full whether there is no room; see
	// JudgeVolumes.
	ReadOnly bool `json:"readOnly,omitempty"`
	Full     bool `json:"full,omitempty"`
	// Hangs reports whether what was written some seconds ago is not on the disk yet.
	Hangs bool `json:"hangs,omitempty"`
	// Stalled reports whether the volume was full and has space again, but mysqld still waits to retry a write to its
	// binary log. It does that once a minute, and commits nothing meanwhile.
	Stalled bool `json:"stalled,omitempty"`
	// Error is how the disk fails when something is written; empty when it takes it. See JudgeVolumes.
	Error string `json:"error,omitempty"`

	// strikes tell how much speaks against the disk.
	strikes int
}

// Names of volumes.
const (
	VolumeData   = "data"
	VolumeBinlog = "binlog"
)

// A volume with less than fullBelow bytes left is full: commits wait for room in the binary log. It stays so until
// roomAgain bytes are free, so that one that others fill and empty, too, is not now this and now that.
const (
	fullBelow = 1 << 20
	roomAgain = 16 << 20
)

// A disk fails after some errors in a row, or one now and then for longer, and has recovered after many writes without one: a single
// error is none yet, and a single success does not mend a disk that is about to die.
const (
	strike    = 4
	failsFrom = 3 * strike
	strikesUp = 10 * strike
)

// JudgeVolumes marks which volumes, as they were read now, are full, and whose disks fail. That depends on what they were before.
func JudgeVolumes(now, before []Volume) []Volume {
	was := map[string]Volume{}
	for _, v := range before {
		was[v.Name] = v
	}
	for i := range now {
		v, old := &now[i], was[now[i].Name]
		unread := v.Error != "" && v.SizeBytes == 0
		v.Full = !unread && (v.AvailableBytes < fullBelow || old.Full && v.AvailableBytes < roomAgain)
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

// Trouble says why a server cannot write there; empty when it can.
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
