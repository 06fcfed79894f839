package protocol

// Accounts is the state of the internal MySQL accounts on one instance. Managers that do not check them leave it out.
type Accounts struct {
	// Problems are the faults that the accounts have now, one sentence each.
	Problems []string `json:"problems,omitempty"`
	// RepairError is why the last repair failed.
	RepairError string `json:"repairError,omitempty"`
	// Repaired are the faults that the manager repaired within the last hour.
	Repaired []string `json:"repaired,omitempty"`
}
