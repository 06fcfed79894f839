package core

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/decide"
	"cnmsql.co/operator/controllers/topology/internal/durability"
	"cnmsql.co/operator/controllers/topology/internal/failover"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Decide returns what to record in the status and what to do.
func Decide(s snapshot.Snapshot) Decision { return decide.Run(s) }

// SameCourse reports whether Decision.First, decided from one reading of a Cluster, also holds for another.
func SameCourse(a, b *api.Cluster) bool { return decide.SameCourse(a, b) }

// LossOf returns what promoting an instance would lose, or why an accept-loss request for it would be refused now.
func LossOf(s snapshot.Snapshot, to string) (l Loss, problem string) {
	return decide.LossOf(s, to)
}

// Brake describes until when the failover cooldown blocks an automatic failover; empty if it does not.
func Brake(c *api.Cluster, now time.Time) string { return failover.DescribeCooldown(c, now) }

// AckWarning warns that commits will block while these instances are out of service; empty when they will not.
func AckWarning(c *api.Cluster, removed ...string) string { return health.AckWarning(c, removed...) }

type (
	// Decision is the result of Decide.
	Decision = plan.Decision
	// Action is one idempotent change to a Pod, a volume, the lease or an annotation.
	Action = plan.Action
	// ActionKind is the kind of an Action.
	ActionKind = plan.ActionKind
	// Event is a Kubernetes event to emit.
	Event = plan.Event
	// Log is a log line whose message is stable API.
	Log = plan.Log
	// Promotion is a completed change of primary.
	Promotion = plan.Promotion
	// Risk is the data loss that a failover may cause.
	Risk = plan.Risk
	// FallbackCause is why a failover waits for the lease despite fencing by acknowledgements.
	FallbackCause = plan.FallbackCause
	// FailoverRecord is the last automatic promotion.
	FailoverRecord = plan.FailoverRecord
	// Loss is what is lost when an instance is promoted as it is.
	Loss = durability.Loss
	// Holder is an instance that has some of a Loss.
	Holder = durability.Holder
)

// The kinds of action.
const (
	CreateVolumes   = plan.CreateVolumes
	CreatePod       = plan.CreatePod
	DeletePod       = plan.DeletePod
	LabelPod        = plan.LabelPod
	FreeLease       = plan.FreeLease
	RecordFailover  = plan.RecordFailover
	DeleteVolume    = plan.DeleteVolume
	DeleteUnbound   = plan.DeleteUnbound
	RewriteReinit   = plan.RewriteReinit
	ClearAcceptLoss = plan.ClearAcceptLoss

	ClearGroupRecover   = plan.ClearGroupRecover
	ClearForcePromotion = plan.ClearForcePromotion
)

// Soon is how long to wait before retrying after a stale read.
const Soon = plan.Soon
