// Package transition is the only writer of status.primaryTransition, the order by which instances change the primary.
//
//	order                what the instances do                           what follows
//	StartBootstrap       the target initializes, or starts the group     Complete
//	StartSwitchover      the primary hands over to the target            Complete, Abort, Withdraw or StartFailover
//	StopPrimary, Revoke  the primary steps down, or loses its ackers     StartFailover, Abort or Withdraw
//	StartFailover        the target takes the lease, without a handoff   Complete, Abort or another StartFailover
//
// The target of StartFailover may be the old primary, which thereby takes the role back.
//
// Each start is a new attempt, which voids the instances' answers to the one before. A revocation outlives attempts.
//
// The package also keeps status.targetPrimary (target.go), takes the lease from a holder that keeps it (evict.go), and
// says when a status write waits (postpone.go). It is pure. TestSafetyFieldsHaveOneOwner fails if another rule or the
// reconciler writes the transition, the target or Decision.FirstOnly.
package transition
