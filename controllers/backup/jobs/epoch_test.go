package jobs

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyAJobBeforeItsCopyIsOvertakenByALaterPrimary(t *testing.T) {
	then := Epoch{Generation: 2, History: 10, Open: 20}
	promoted := Epoch{Generation: 3}
	pending := State{Waiting: "no node", epoch: decodeEpoch(then.encode())}
	at := func(step string) State { return State{Progress: &api.JobProgress{Step: step}, epoch: then} }
	for name, c := range map[string]struct {
		job  State
		now  Epoch
		want bool
	}{
		"nothing changed":             {pending, then, false},
		"a promotion":                 {pending, promoted, true},
		"a restart":                   {pending, Epoch{Generation: 2, History: 10, Open: 21}, true},
		"a reset of the binary log":   {pending, Epoch{Generation: 2, History: 11, Open: 20}, true},
		"the primary is unreachable":  {pending, Epoch{Generation: 2}, false},
		"the cache is behind":         {pending, Epoch{Generation: 1, History: 10, Open: 19}, false},
		"a Job of an earlier version": {State{Waiting: "no node", epoch: decodeEpoch("")}, promoted, false},
		"the Job initializes":         {at(protocol.StepInitialising), promoted, true},
		"the Job waits for its donor": {at(protocol.StepWaiting), promoted, true},
		"the Job copies":              {at(protocol.StepCloning), promoted, false},
		"the Job uploads":             {at(protocol.StepUploading), promoted, false},
		"the progress is unknown":     {State{epoch: then}, promoted, false},
	} {
		if got := c.job.Overtaken(c.now); got != c.want {
			t.Errorf("%s: Overtaken is %t, want %t", name, got, c.want)
		}
	}
}
