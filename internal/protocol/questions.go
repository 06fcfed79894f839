package protocol

// VouchQuestion is the confirmation request that the holder of the primary lease sends to every other instance when it
// cannot renew.
type VouchQuestion struct {
	// Instance is the holder's name, Holder its identity on the Lease: instance and Pod UID.
	Instance string `json:"instance"`
	Holder   string `json:"holder"`
	// Generation is the latest currentPrimaryGeneration that the holder knows.
	Generation int64 `json:"generation"`
}

// VouchAnswer is the response to a VouchQuestion.
type VouchAnswer struct {
	// From is the instance that answers.
	From string `json:"from"`
	// Vouches is true if the instance knows of no conflict with the holder, and has promised not to acquire the lease
	// for the next 15 s by its own clock. Why is the reason for a refusal.
	Vouches bool   `json:"vouches"`
	Why     string `json:"why,omitempty"`
	// Newer reports whether it knows another primary in a later generation.
	Newer bool `json:"newer,omitempty"`
	// Instances lists all instances that it knows. The holder also asks any that it did not know.
	Instances []string `json:"instances,omitempty"`
}

// SemiSyncSettings is the operator's request to the primary.
type SemiSyncSettings struct {
	// WaitFor is the number of acknowledgements per commit, at least 1.
	WaitFor int `json:"waitFor"`
	// Generation is the currentPrimaryGeneration that the request is for. A primary of another generation refuses it.
	Generation int64 `json:"generation"`
	// LetGo requests a brief step-down that releases the waiting commits. While they wait, no replica can be cloned to
	// acknowledge them. No client sees such a commit succeed.
	LetGo bool `json:"letGo,omitempty"`
}

// Problem is the body of every error response.
type Problem struct {
	Error string `json:"error"`
}
