package cancelguard

import (
	"testing"

	"cnmsql.co/operator/instance/role"
)

func TestAReplicaAnswersOnlyIfItRunsAndAcknowledges(t *testing.T) {
	for name, tc := range map[string]struct {
		connected, greeted, managerRuns, noAcker bool
		want                                     role.ReplicaContact
	}{
		"partitioned":             {want: role.NoContact},
		"mysqld has exited":       {managerRuns: true, want: role.NoContact},
		"short of CPU":            {connected: true, want: role.Mute},
		"mysqld is frozen":        {connected: true, managerRuns: true, want: role.NoContact},
		"healthy":                 {connected: true, greeted: true, managerRuns: true, want: role.Answered},
		"its manager is slow":     {connected: true, greeted: true, want: role.Answered},
		"its receiver is stopped": {connected: true, greeted: true, noAcker: true, want: role.NoContact},
	} {
		e := &evidence{report: &peerReport{}}
		e.connected.Store(tc.connected)
		e.greeted.Store(tc.greeted)
		e.managerRuns.Store(tc.managerRuns)
		e.report.noAcker.Store(tc.noAcker)
		if got := (&probe{replicas: map[string]*evidence{"c-2": {report: &peerReport{}}, "c-3": e}}).found(); got != tc.want {
			t.Errorf("%s: the contact is %d, want %d", name, got, tc.want)
		}
	}
}
