package sim

import (
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// closing is how a manager detects that something else made its server read-only: the manager made it writable, the
// same process still runs, and neither a role step nor a fence has made it read-only since. A process is identified by
// its boot number; 0 means none.
type closing struct {
	opened, fences, byOther int
	recorded                bool
}

func (m *manager) closedByOther(facts *protocol.MySQL) *role.Closed {
	c, boot := &m.closing, m.srv().p.boot
	if c.opened != 0 && facts != nil && !facts.Writable() {
		if c.opened == boot && m.leaseHolder.fence == c.fences {
			c.byOther, c.recorded = boot, false
		}
		c.opened = 0
	}
	if c.byOther == 0 || c.byOther != boot {
		c.byOther = 0
		return nil
	}
	wait := time.Duration(0)
	if l := m.leaseHolder.seen; l != nil && !l.reasserted.IsZero() {
		if since := m.w.date(m.p).Sub(l.reasserted); since >= -pace.ClockError {
			wait = max(0, pace.ReassertPause-max(0, since))
		}
	}
	return &role.Closed{Wait: wait, Recorded: c.recorded}
}

func (m *manager) rememberOpening(done role.StepKind) {
	switch done {
	case role.OpenWrites:
		m.closing = closing{opened: m.srv().p.boot, fences: m.leaseHolder.fence}
	case role.RecordReassert:
		m.closing.recorded = true
	case role.Claim, role.Follow:
		m.closing.byOther = 0
	default:
	}
}
