package subsystem

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/rotation"
	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/instance/replication/watchdog"
	"cnmsql.co/operator/instance/server/mysqld"
)

// StateFormat covers State, the watchdog's Board and the stop signals. It changes only if a manager could no
// longer take over from an earlier or a later one.
const StateFormat = "1"

// State is all that a manager passes to its successor in an in-place upgrade. It has passwords, so it is only ever in
// memory. Everything else starts afresh, as in a new container. Released managers write and read this format.
type State struct {
	// Hash is the successor's.
	Hash    string       `json:"hash"`
	Boot    string       `json:"boot"`
	Cluster *api.Cluster `json:"cluster"`
	// VolumeLock is a descriptor. Sockets has one for each port.
	VolumeLock int               `json:"volumeLock"`
	Sockets    map[int]int       `json:"sockets"`
	Server     mysqld.Handover   `json:"server"`
	Config     config.Handover   `json:"config"`
	Settings   map[string]string `json:"settings"`
	Passwords  rotation.Handover `json:"passwords"`
	Reports    report.Handover   `json:"reports"`
	// The rest is absent in a group.
	Lease     leaseholder.Handover `json:"lease,omitzero"`
	Watchdog  *watchdog.Handover   `json:"watchdog,omitempty"`
	Reasserts int64                `json:"reasserts,omitempty"`
}

// Exec is one attempt to replace the manager.
type Exec struct {
	State State
	// Expendable is a child process that need not survive the exec; nil for none.
	Expendable *mysqld.Process

	releases []func()
}

// OnFailure registers the release of a lock that must be held until the exec.
func (e *Exec) OnFailure(release func()) { e.releases = append(e.releases, release) }

// Failed releases the locks, the last one first.
func (e *Exec) Failed() {
	for _, release := range slices.Backward(e.releases) {
		release()
	}
}
