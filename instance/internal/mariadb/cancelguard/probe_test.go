package cancelguard

import (
	"testing"

	"cnmsql.co/operator/internal/rules/cancel"
)

func TestAReplicaAnswersOnlyIfItRunsAndAcknowledges(t *testing.T) {
	for name, tc := range map[string]struct {
		connected, greeted, managerRuns, noAcker bool
		want                                     cancel.Contact
	}{
		"partitioned":             {want: cancel.NoContact},
		"mysqld has exited":       {managerRuns: true, want: cancel.NoContact},
		"short of CPU":            {connected: true, want: cancel.Mute},
		"mysqld is frozen":        {connected: true, managerRuns: true, want: cancel.NoContact},
		"healthy":                 {connected: true, greeted: true, managerRuns: true, want: cancel.Answered},
		"its manager is slow":     {connected: true, greeted: true, want: cancel.Answered},
		"its receiver is stopped": {connected: true, greeted: true, noAcker: true, want: cancel.NoContact},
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
