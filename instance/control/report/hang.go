package report

import (
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// PendingWrite returns how long the test write to one of Options.Volumes has been running, or 0.
func (r *Reporter) PendingWrite(volume int) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.volumes[volume].pending.Elapsed(r.o.Clock.Now())
}

// addHang tells a hung server from a busy one. The role loop only knows that it cannot read either.
func (r *Reporter) addHang(out *protocol.Report) {
	if r.o.Hang == nil || out.Server.State == protocol.ServerDown {
		return
	}
	switch hang, working := r.o.Hang(); {
	case hang != "":
		out.Server.Hang, out.Role.Doing = hang, "mysqld hangs: "+hang.Describe()
	case out.MySQL != nil || !r.o.Server.Running():
	case working:
		out.Server.Busy, out.Role.Doing = true, "mysqld does not respond, and may be busy"
	default:
		out.Role.Doing = "mysqld does not respond"
	}
}
