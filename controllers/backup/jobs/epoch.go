package jobs

import (
	"encoding/json"

	"cnmsql.co/operator/internal/protocol"
)

// annotationEpoch on a backup Job is its Spec.Epoch, as JSON.
const annotationEpoch = "mysql.cnmsql.co/job-epoch"

// Epoch identifies the primary from which a backup Job's timeline, origins and group recoveries were read. A field is 0
// if it is unknown.
type Epoch struct {
	// Generation is status.currentPrimaryGeneration.
	Generation int64 `json:"generation,omitempty"`
	// History and Open are those of the primary's protocol.Origins. A reset of the binary log or a restart raises them.
	History int64 `json:"history,omitempty"`
	Open    int64 `json:"open,omitempty"`
}

// after reports whether e is known to be later than other.
func (e Epoch) after(other Epoch) bool {
	later := func(a, b int64) bool { return b != 0 && a > b }
	return later(e.Generation, other.Generation) || later(e.History, other.History) || later(e.Open, other.Open)
}

// encode returns the value of annotationEpoch.
func (e Epoch) encode() string {
	text, _ := json.Marshal(e) // numbers always encode
	return string(text)
}

// decodeEpoch parses annotationEpoch. The epoch is unknown if an earlier version created the Job.
func decodeEpoch(text string) Epoch {
	var e Epoch
	if json.Unmarshal([]byte(text), &e) != nil {
		return Epoch{}
	}
	return e
}

// Overtaken reports whether the primary has changed since the Job was created, and its copy has not begun. The Job must
// be replaced: it would describe the copy with the earlier primary's history, and a good backup might not count.
func (s State) Overtaken(now Epoch) bool {
	p := s.Progress
	beforeCopy := s.Waiting != "" || p != nil && (p.Step == protocol.StepInitialising || p.Step == protocol.StepWaiting)
	return beforeCopy && now.after(s.epoch)
}
