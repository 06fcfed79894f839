package config

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Handover is what a Configurer knows about the running server, as it is passed across an exec.
type Handover struct {
	Version  string `json:"version"`
	Running  string `json:"running"`
	Archived bool   `json:"archived"`
}

// Handover returns the state for Resume. No reload is committed until release is called. ok is false during a start or
// such a commit.
func (c *Configurer) Handover() (h Handover, release func(), ok bool) {
	if !c.starting.TryLock() {
		return h, nil, false
	}
	c.writing.Lock()
	h.Archived = c.archived
	c.writing.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	h.Running = c.now.Running
	if c.server == nil {
		c.starting.Unlock()
		return h, nil, false
	}
	h.Version = c.server.Version.String() + "-" + c.server.Dialect().Name
	return h, c.starting.Unlock, true
}

// Resume replaces Prepare for a server that is already running.
func (c *Configurer) Resume(h Handover) (flavor.Server, error) {
	server, err := flavor.Detect(h.Version)
	if err != nil {
		return server, fmt.Errorf("reading the server version: %w", err)
	}
	c.server, c.archived = &server, h.Archived
	c.started(h.Running)
	c.Answered()
	return server, c.pinVolume()
}
