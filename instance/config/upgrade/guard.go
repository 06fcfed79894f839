package upgrade

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Guard compares the image's server with the version in the volume's state file. Set the exported fields before use.
// The volume must be locked.
type Guard struct {
	// StateDir returns the directory of the state file.
	StateDir func() string
	// Expected reports whether the data may be upgraded to a server of another series.
	Expected func(flavor.Server) bool
	Log      logr.Logger

	recorded atomic.Pointer[string]

	// mu is held across file access, which may hang. DataVersion does not take it.
	mu       sync.Mutex
	server   flavor.Server
	answered bool
}

// BeforeStart returns an error with the remedy if the server must not open the data.
func (g *Guard) BeforeStart(server flavor.Server) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.server, g.answered = server, false
	state, err := volume.ReadState(g.StateDir())
	if err != nil || state == nil || state.Stage != volume.Complete {
		return err
	}
	g.recorded.Store(&state.ServerVersion)
	switch data, unknown := flavor.Detect(state.ServerVersion); {
	case unknown != nil:
	case server.OnDataOf(data) != "":
		return fmt.Errorf("the image cannot start on this volume: %s; or, for a replica, re-clone it with kubectl cnmsql reinit", server.OnDataOf(data))
	case !server.Version.ClonesFrom(data.Version) && !g.Expected(server):
		return fmt.Errorf("the image has %s %s, which would upgrade the data of %s for good, and no rollout asks for that: "+
			"set spec.imageName to an image of %d.%d; to upgrade, change it once the Cluster is Ready",
			server.Dialect().Name, server.Version, data.Version, data.Version.Major, data.Version.Minor)
	}
	return nil
}

// Answered records the version of the server that was started last, which now accepts connections.
func (g *Guard) Answered() {
	g.mu.Lock()
	g.answered = true
	g.mu.Unlock()
	g.Record()
}

// Record writes the version if the server has accepted connections and the data is complete. Call it when provisioning
// ends: on new data the server accepts connections before the data is complete.
func (g *Guard) Record() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.answered {
		return
	}
	version := g.server.Version.String() + "-" + g.server.Dialect().Name
	g.recorded.Store(&version)
	if err := volume.RecordServerVersion(g.StateDir(), version); err != nil {
		g.Log.Error(err, "cannot record the server version; it is tried again at the next start")
	}
}

// DataVersion is the version of the server that last accepted connections on the data; empty if unknown.
func (g *Guard) DataVersion() string {
	if version := g.recorded.Load(); version != nil {
		return *version
	}
	return ""
}
