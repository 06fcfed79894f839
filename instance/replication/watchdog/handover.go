package watchdog

import (
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/file"
)

// Handover is the Board and its running watchdog, as they are passed across an exec of the manager.
type Handover struct {
	mysqld.Child
	Board int `json:"board"`
}

// Handover returns the state for ResumeGuard, or false if no watchdog is known to be alive.
func (g *Guard) Handover() (Handover, bool) {
	p := g.process.Load()
	if p == nil || !g.alive.Load() {
		return Handover{}, false
	}
	return Handover{Child: p.Child(), Board: file.Descriptor(g.File())}, true
}

// ResumeGuard is NewGuard after an exec. The deadline keeps running. The former watchdog enforces it until Run has
// started one from the new binary.
func ResumeGuard(o Options, h Handover) (*Guard, error) {
	b, err := OpenBoard(file.Inherit(h.Board, "watchdog"))
	if err != nil {
		return nil, err
	}
	g := &Guard{Board: b, o: o}
	g.former = o.Reaper.Adopt(h.Child, g.logLine)
	return g, nil
}

func (g *Guard) logLine(line string) { g.o.Log.Info(line, "from", "watchdog") }

// retireFormer kills the watchdog from before the exec.
func (g *Guard) retireFormer() {
	if g.former != nil && g.former.Kill() == nil {
		g.former = nil
	}
}
