package volume

// Refusal is a problem with the volume that the user has to fix. The volume was not changed.
type Refusal struct {
	// Reason is one of the Reason constants. Message says what to do.
	Reason, Message string
}

// The reasons of a refusal.
const (
	// ReasonForeignData: the volume has data that no instance of this Cluster created.
	ReasonForeignData = "ForeignData"
	// ReasonForeignVolume: the volume belongs to another Cluster or another instance.
	ReasonForeignVolume = "ForeignVolume"
	// ReasonUnreadableState: the state file is damaged.
	ReasonUnreadableState = "UnreadableState"
)

func (r *Refusal) Error() string { return r.Message }
