package v1alpha1

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The operator re-clones an instance automatically at most MaxAutoReinits times within AutoReinitWindow.
const (
	MaxAutoReinits   = 2
	AutoReinitWindow = 24 * time.Hour
)

// ConditionAutoReinitReady is False if the operator refuses or has given up an automatic re-clone. It is absent without
// failoverPolicy.autoReinit.
const ConditionAutoReinitReady = "AutoReinitReady"

// Reasons of ConditionAutoReinitReady and of its events.
const (
	// ReasonAutoReinitWaits: a faulty replica will be re-cloned automatically; the message gives the time or what it
	// waits for.
	ReasonAutoReinitWaits = "AutoReinitWaits"
	// ReasonAutoReinitRefused: a faulty replica is not re-cloned automatically, because it may hold acknowledged commits
	// that the primary lacks.
	ReasonAutoReinitRefused = "AutoReinitRefused"
	// ReasonAutoReinitGaveUp: a replica is faulty again after two automatic re-clones within 24 hours.
	ReasonAutoReinitGaveUp = "AutoReinitGaveUp"
)

// Reasons of events about automatic re-clones.
const (
	// EventErrantSaved: a diverged replica's errant transactions were saved on the primary's volume before its
	// re-clone.
	EventErrantSaved = "ErrantTransactionsSaved"
	// EventErrantNotSaved: some or all of a diverged replica's errant transactions could not be saved before its
	// re-clone.
	EventErrantNotSaved = "ErrantTransactionsNotSaved"
)

// AutoReinitStatus is the state of failoverPolicy.autoReinit.
type AutoReinitStatus struct {
	// Generation is the currentPrimaryGeneration that checkedVolumes refers to.
	Generation int64 `json:"generation"`
	// PromotionGTIDExecuted is what that primary was promoted with. Its successor must have all of it.
	// +optional
	PromotionGTIDExecuted string `json:"promotionGTIDExecuted,omitempty"`
	// History is that primary's GTID numbering, which changes with a reset of its binary log.
	// +optional
	History int64 `json:"history,omitempty"`
	// MayLapse is true from a semiSync.timeoutMillis below the default until the primary reports the default again. No
	// failover counts as lossless meanwhile, because an unreachable primary may not have followed the change.
	// +optional
	MayLapse bool `json:"mayLapse,omitempty"`
	// CheckedVolumes maps instances to the UIDs of their data PVCs, if those are known to hold no acknowledged commit
	// that the primary lacks. No other data is discarded automatically.
	// +optional
	CheckedVolumes map[string]string `json:"checkedVolumes,omitempty"`
	// Repairs lists the replicas that have a listed fault, or were re-cloned automatically in the last 24 hours.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Repairs []Repair `json:"repairs,omitempty"`
}

// Repair is the automatic re-clone of one instance.
type Repair struct {
	// Instance is the faulty replica.
	Instance string `json:"instance"`
	// Cause is its fault.
	Cause ReinitCause `json:"cause"`
	// Since is when the fault was first observed. The delay starts then.
	Since metav1.Time `json:"since"`
	// State is Delayed, Pending, Recloning, Ended, Refused or GaveUp.
	State RepairState `json:"state"`
	// Rule is the code of the rule that delays or refuses the re-clone.
	// +optional
	Rule string `json:"rule,omitempty"`
	// Message explains the state.
	// +optional
	Message string `json:"message,omitempty"`
	// Attempts are the starts of its automatic re-clones in the last 24 hours.
	// +listType=atomic
	// +optional
	Attempts []metav1.Time `json:"attempts,omitempty"`
	// Errant is the copy of its errant transactions.
	// +optional
	Errant *ErrantCopy `json:"errant,omitempty"`
}

// RepairState is the stage of a Repair.
type RepairState string

// The states of a repair.
const (
	// RepairDelayed means that the fault has not lasted long enough.
	RepairDelayed RepairState = "Delayed"
	// RepairPending means that the re-clone is due, and starts once nothing blocks it.
	RepairPending RepairState = "Pending"
	// RepairRecloning means that the re-clone has started, and the instance is not back yet.
	RepairRecloning RepairState = "Recloning"
	// RepairEnded means that the instance has no listed fault now. The entry stays for its attempts.
	RepairEnded RepairState = "Ended"
	// RepairRefused means that the data may include acknowledged commits that the primary lacks.
	RepairRefused RepairState = "Refused"
	// RepairGaveUp means that the attempts are used up.
	RepairGaveUp RepairState = "GaveUp"
)

// ErrantCopy is a request to the primary's manager to save a replica's errant transactions, and its result.
type ErrantCopy struct {
	// Holder is the instance on whose volume they are saved.
	Holder string `json:"holder"`
	// GTIDSet holds the transactions to save.
	GTIDSet string `json:"gtidSet"`
	// RequestedAt is when the operator requested the copy.
	RequestedAt metav1.Time `json:"requestedAt"`
	// File is the binary log in the holder's container; absent unless something was saved.
	// +optional
	File string `json:"file,omitempty"`
	// Problem is why some or all of the transactions were not saved.
	// +optional
	Problem string `json:"problem,omitempty"`
}

// Open reports whether a copy is requested and has no result yet. e may be nil.
func (e *ErrantCopy) Open() bool { return e != nil && e.File == "" && e.Problem == "" }

// Repairs returns status.autoReinit.repairs.
func (s *ClusterStatus) Repairs() []Repair {
	if s.AutoReinit == nil {
		return nil
	}
	return s.AutoReinit.Repairs
}

// Repair returns an instance's entry in status.autoReinit.repairs, or nil.
func (s *ClusterStatus) Repair(instance string) *Repair {
	all := s.Repairs()
	for n := range all {
		if all[n].Instance == instance {
			return &all[n]
		}
	}
	return nil
}
