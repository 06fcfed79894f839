package report

import (
	"errors"

	"cnmsql.co/operator/internal/protocol"
)

// Handover is a Reporter's state, as it is passed across an exec.
type Handover struct {
	Sequence uint64 `json:"sequence"`
	Lapses   uint64 `json:"lapses"`
	Role     string `json:"role"`
	Version  string `json:"version"`
}

// Freeze calls exec with the state for Resume. Meanwhile no report is built, so none can show more than exec passes on.
func (r *Reporter) Freeze(exec func(Handover) error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lapse != nil || r.timeouts.InForce(r.facts) != r.facts {
		return errors.New("a semi-sync lapse or a former timeout is still being reported")
	}
	return exec(Handover{Sequence: r.sequence, Lapses: r.lapses, Role: r.decision.Role, Version: r.version})
}

// Resume continues from a Handover. It precedes Run. Role.Doing is empty until the first decision.
func (r *Reporter) Resume(h Handover) {
	r.sequence, r.lapses, r.decision.Role, r.version = h.Sequence, h.Lapses, h.Role, h.Version
	r.initial = protocol.ServerRunning
}
