package replication

import (
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/replication/cancelguard"
)

func (o *Options) newCancelGuard() *cancelguard.Guard {
	return cancelguard.New(cancelguard.Options{
		Server: o.Server.SQL, Running: o.Server.Process.Running, Contact: o.ContactOptions(), Peers: o.Control.Peers,
		StateDir: o.Layout.State, Changed: o.Reports.Wake, Log: o.Log.WithName("semi-sync"),
	})
}

// freezeCancels keeps the next manager from inheriting a login limit.
func (a *Async) freezeCancels(e *subsystem.Exec) error {
	release, err := a.cancels.Freeze()
	if err == nil {
		e.OnFailure(release)
	}
	return err
}
