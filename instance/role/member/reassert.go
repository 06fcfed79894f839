package member

import (
	"cmp"

	"cnmsql.co/operator/internal/protocol/pace"
)

// madeReadOnly reports whether the primary is read-only although the group has no reason to keep it so.
func (m *Memory) madeReadOnly(f Facts, i Intent) bool {
	return f.primary() && !f.MySQL.Writable() && f.MySQL.Unapplied().IsEmpty() && !f.ApplierLocked && i.Switchover == nil && !m.runs(HandOver)
}

// reassert makes the primary writable again. Repeats are rate-limited, because the change may have had a reason that
// this manager cannot see.
func (p *pass) reassert() {
	const why = "the server was made read-only outside the operator"
	if pause := cmp.Or(p.i.Cooldown, pace.ReassertPause); p.m.reasserted.on && !p.m.reasserted.reached(pause, p.f.Now) {
		p.d.Why = why + ", and is made writable again at most once in " + pause.String()
		return
	}
	p.do(Step{Kind: MakeWritable, Why: why + "; making it writable again"})
}
