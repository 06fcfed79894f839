package v1alpha1

// PrimaryUpdateStrategy is how far a changed spec is rolled out without you.
// +kubebuilder:validation:Enum=unsupervised;supervised;manual
type PrimaryUpdateStrategy string

// The update strategies.
const (
	// UpdateUnsupervised updates the replicas and then the primary.
	UpdateUnsupervised PrimaryUpdateStrategy = "unsupervised"
	// UpdateSupervised updates the replicas, then waits for you to promote one or to restart the primary.
	UpdateSupervised PrimaryUpdateStrategy = "supervised"
	// UpdateManual starts no rollout, and pauses one that is in progress.
	UpdateManual PrimaryUpdateStrategy = "manual"
)

// PrimaryUpdateMethod is how a rollout updates the primary.
// +kubebuilder:validation:Enum=switchover;restart
type PrimaryUpdateMethod string

// The update methods.
const (
	// UpdateBySwitchover promotes an updated replica, then updates the former primary.
	UpdateBySwitchover PrimaryUpdateMethod = "switchover"
	// UpdateByRestart recreates the primary's Pod. Writes stop until it is back.
	UpdateByRestart PrimaryUpdateMethod = "restart"
)

// DefaultMinReadySeconds is the default of spec.minReadySeconds.
const DefaultMinReadySeconds = int32(30)

// Annotations of rollouts.
const (
	// AnnotationRevision on a Pod is the revision that its instance runs.
	AnnotationRevision = "mysql.cnmsql.co/revision"
	// AnnotationReload on the Cluster applies changed dynamic parameters without a restart whenever its value changes.
	// It is needed only with primaryUpdateStrategy manual.
	AnnotationReload = "mysql.cnmsql.co/reload"
	// AnnotationRolloutRetry on the Cluster restarts a halted rollout whenever its value changes.
	AnnotationRolloutRetry = "mysql.cnmsql.co/rollout-retry"
)

// RolloutState is the stage of a rollout.
type RolloutState string

// The states of a rollout.
const (
	// RolloutComplete: no rollout is open.
	RolloutComplete RolloutState = "Complete"
	// RolloutChecking: the new revision is being checked. No instance has changed.
	RolloutChecking RolloutState = "Checking"
	// RolloutBlocked: a precondition of the change is not met. No instance has changed.
	RolloutBlocked RolloutState = "Blocked"
	// RolloutProgressing: instances are being updated.
	RolloutProgressing RolloutState = "Progressing"
	// RolloutPaused: the strategy is manual, the Cluster is hibernated, or a maintenance window is open.
	RolloutPaused RolloutState = "Paused"
	// RolloutWaitingForUser: the replicas are updated, and the strategy is supervised.
	RolloutWaitingForUser RolloutState = "WaitingForUser"
	// RolloutHalted: the new revision failed.
	RolloutHalted RolloutState = "Halted"
)

// RolloutStatus is the progress of rolling a changed spec out to the instances.
type RolloutStatus struct {
	// State is Complete, Checking, Blocked, Progressing, Paused, WaitingForUser or Halted.
	State RolloutState `json:"state"`
	// ObservedGeneration is the generation of the spec that the state refers to.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Target is the revision being rolled out: a hash of the image and of the fields that reach a Pod or my.cnf.
	// +optional
	Target string `json:"target,omitempty"`
	// Stable holds the inputs of the last good revision as JSON. Instances that are not listed are built from it.
	// +optional
	Stable string `json:"stable,omitempty"`
	// Instances are the instances that have, or are getting, the target revision, in the order of their updates.
	// +optional
	Instances []string `json:"instances,omitempty"`
	// Reason is a code for why the rollout is waiting, blocked or halted.
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message describes the current step, or the problem and its remedy.
	// +optional
	Message string `json:"message,omitempty"`
	// Retry is the last value of the annotation mysql.cnmsql.co/rollout-retry that the operator has seen.
	// +optional
	Retry string `json:"retry,omitempty"`
}

// UpdateStrategy is spec.primaryUpdateStrategy. A Cluster that was stored without one is updated manually.
func (c *Cluster) UpdateStrategy() PrimaryUpdateStrategy {
	if c.Spec.PrimaryUpdateStrategy == "" {
		return UpdateManual
	}
	return c.Spec.PrimaryUpdateStrategy
}
