package rolestream

import "time"

// DrainTime is the longest wait for proxies. ShortDrainTime replaces it if Progress.Short is set.
const (
	DrainTime      = 2 * time.Second
	ShortDrainTime = 500 * time.Millisecond
)

// Hold is what a decision of the role loop means for proxies.
type Hold uint8

const (
	// NoHold lets a writable primary serve.
	NoHold Hold = iota
	// Drain asks the proxies to leave.
	Drain
	// Withdraw ends any drain, because the server is about to stop taking writes.
	Withdraw
)

// Progress is the state of a drain. The zero value is that of a manager without proxies.
type Progress struct {
	// Waiting counts the proxies that are not done. Before a drain, that is all of them.
	Waiting int
	// Elapsed is 0 before a drain.
	Elapsed time.Duration
	// Short is true if a full drain could exceed another deadline.
	Short bool
}

// Left returns how much longer the primary may wait.
func (p Progress) Left() time.Duration {
	switch {
	case p.Waiting == 0:
		return 0
	case p.Short:
		return max(ShortDrainTime-p.Elapsed, 0)
	}
	return max(DrainTime-p.Elapsed, 0)
}
