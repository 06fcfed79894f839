package protocol

// Reload is the result of applying an instance's wanted my.cnf to its running server. A change is applied as a whole
// or not at all.
type Reload struct {
	// ConfigHash is the wanted my.cnf that the outcome refers to. Revision is the revision of the spec that it was
	// rendered from. An outcome says nothing about any other revision.
	ConfigHash string        `json:"configHash,omitempty"`
	Revision   string        `json:"revision,omitempty"`
	Outcome    ReloadOutcome `json:"outcome"`
	// Static names the changed options that need a restart. It is empty if the cause is not one option.
	Static []string `json:"static,omitempty"`
	// Error explains an outcome other than ReloadApplied. It may be empty for ReloadPending.
	Error string `json:"error,omitempty"`
	// Request is the last value of the annotation mysql.cnmsql.co/reload that the manager has finished handling.
	Request string `json:"request,omitempty"`
	// Resize is the ID of the request in status.rollout.step.resize that the outcome answers; empty if there is none.
	Resize string `json:"resize,omitempty"`
}

// ReloadOutcome is how far a changed my.cnf is in effect.
type ReloadOutcome string

// The outcomes of a reload.
const (
	// ReloadPending: the manager has not tried yet, or will try again. It waits for a running server, for the end of a
	// role change and, under the manual strategy, for a request.
	ReloadPending ReloadOutcome = "pending"
	// ReloadApplied: the server runs with the wanted my.cnf. This is also the outcome when nothing differs.
	ReloadApplied ReloadOutcome = "applied"
	// ReloadNeedsRestart: the change takes effect only in a new Pod.
	ReloadNeedsRestart ReloadOutcome = "needsRestart"
	// ReloadFailed: mysqld would not start with the wanted my.cnf. The server keeps its previous settings.
	ReloadFailed ReloadOutcome = "failed"
)
