package v1alpha1

// ConditionManagersUpToDate is True when every instance runs the operator's instance manager. It is absent without
// spec.inPlaceInstanceManagerUpdates.
const ConditionManagersUpToDate = "ManagersUpToDate"

// Reasons of ConditionManagersUpToDate when it is False.
const (
	// ReasonManagerUpgradePending: an in-place upgrade is in progress, or waits for what the message names.
	ReasonManagerUpgradePending = "ManagerUpgradePending"
	// ReasonManagerUpgradeFailed: the operator's instance manager is unreadable or has failed on an instance, and is
	// sent to no other.
	ReasonManagerUpgradeFailed = "ManagerUpgradeFailed"
	// ReasonManagerRestartRequired: an instance manager runs on another CPU architecture
	// than the operator.
	ReasonManagerRestartRequired = "ManagerRestartRequired"
)

// FailedExecutable is an instance manager binary that failed in an in-place upgrade.
type FailedExecutable struct {
	// Hash is the binary's SHA-256.
	Hash string `json:"hash"`
	// Instance is where it failed.
	Instance string `json:"instance"`
	// Message is how it failed.
	Message string `json:"message"`
}
