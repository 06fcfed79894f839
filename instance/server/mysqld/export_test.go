package mysqld

import "syscall"

// Managed exposes managed.
var Managed = managed

// Distract keeps the Reaper from noticing any exit until end is called, as if the processes were stuck in the kernel.
func (r *Reaper) Distract(c Command) (end func(), err error) {
	argv, _, err := c.prepare()
	if err != nil {
		return nil, err
	}
	begun, over := make(chan struct{}), make(chan struct{})
	r.starts <- startRequest{argv: argv, attr: &syscall.ProcAttr{Env: c.Env}, out: make(chan startResult, 1), made: func(pid int) *Process {
		close(begun)
		<-over
		return &Process{reaper: r, pid: pid, gone: make(chan struct{})}
	}}
	<-begun
	return func() { close(over) }, nil
}
