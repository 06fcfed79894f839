package role

import "time"

// minLeaseForClaim is how long the lease must still be valid when a claim is sent.
const minLeaseForClaim = time.Second

// Claimable returns why a decided claim must no longer be written, or "" if it may be. decided is the intent that the
// decision used, now is the Cluster as just read, and left is the lease's remaining validity.
func Claimable(instance string, decided, now Intent, d Decision, left time.Duration) string {
	t := now.Transition
	switch {
	case t == nil || t.Attempt != d.Step.Attempt || t.To != instance:
		return "the primary transition has changed"
	case now.CurrentPrimary != decided.CurrentPrimary || now.Generation != decided.Generation:
		return "the primary has changed"
	case now.Diverged:
		return "this instance is marked as diverged"
	case now.Fenced:
		return "this instance is fenced"
	case now.pending() == nil:
		return "the transition is not for the next generation"
	case left < minLeaseForClaim:
		return "the primary lease is not valid long enough"
	}
	return ""
}

// KeepsAnswers reports whether the peers' answers stay valid after this step. That holds for the steps between
// acquiring the lease and enabling writes: no instance can write meanwhile, so the peers' GTID sets do not grow.
func (k StepKind) KeepsAnswers() bool {
	switch k {
	case StopReceiver, Claim, TuneSemiSync, SourceSemiSync, RecordReassert:
		return true
	default:
		return false
	}
}

// Refused returns the decision's refusal in this generation for the caller to remember, or nil if there is none.
func (d Decision) Refused(generation int64) *Refusal {
	switch {
	case d.PromotionRefused != "":
		return &Refusal{Attempt: d.PromotionRefusedAttempt, Why: d.PromotionRefused}
	case d.ResumeRefused != "":
		return &Refusal{Generation: generation, Why: d.ResumeRefused}
	}
	return nil
}
