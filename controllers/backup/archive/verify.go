package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/internal/protocol"
)

// verification is the last run; empty before the first.
func verification(s *api.ClusterStatus) api.VerificationStatus {
	if s.Backup == nil || s.Backup.Verification == nil {
		return api.VerificationStatus{}
	}
	return *s.Backup.Verification
}

// verify records a run in the status in one pass and starts its Job in a later one, so that no Job is ever lost track of.
func (p *pass) verify(ctx context.Context) error {
	last := verification(p.next)
	if last.JobName != "" && last.StoppedAt == nil {
		return p.followVerification(ctx, p.next.Backup.Verification)
	}
	due, wait, invalid := verificationDue(p.facts, p.next)
	p.requeue(wait)
	before := meta.FindStatusCondition(p.next.Conditions, api.ConditionBackupVerified)
	switch {
	case due:
		request := p.cluster.Annotations[api.AnnotationVerifyBackup]
		p.next.Backup.Verification = &api.VerificationStatus{Request: request, JobName: p.verifyJobName(last.JobName), StartedAt: seconds(p.now)}
		if before == nil {
			p.set(p.next, api.ConditionBackupVerified, condition(metav1.ConditionUnknown, api.ReasonVerifying, "the first verification is running"))
		}
	case invalid != nil && (before == nil || before.Status == metav1.ConditionTrue || before.Reason == api.ReasonInvalid):
		p.set(p.next, api.ConditionBackupVerified, condition(metav1.ConditionFalse, api.ReasonInvalid, invalid.Error()))
	case invalid == nil && before != nil && before.Reason == api.ReasonInvalid:
		p.set(p.next, api.ConditionBackupVerified, nil)
	case turnedOff(p.cluster) && before != nil && before.ObservedGeneration < p.cluster.Generation:
		// No run will replace this result. That of a later request stays.
		p.set(p.next, api.ConditionBackupVerified, nil)
	}
	return nil
}

func (p *pass) verifyJobName(previous string) string {
	return jobs.Name(p.cluster.Name, "verify-"+digest(p.cluster.UID, previous, p.now.Unix()))
}

// turnedOff reports whether spec.backup.verification.enabled is false.
func turnedOff(c *api.Cluster) bool {
	b := c.Spec.Backup
	return b != nil && b.Verification != nil && !b.Verifies()
}

// verificationDue reports whether a run is to start now, else the time until the next scheduled one. Missed slots give one run.
func verificationDue(f *facts, s *api.ClusterStatus) (bool, time.Duration, error) {
	c, last := f.cluster, verification(s)
	if request := c.Annotations[api.AnnotationVerifyBackup]; request != "" && request != last.Request {
		return true, 0, nil
	}
	if mayBeCorrected(c, s) {
		return true, 0, nil
	}
	v := c.Spec.Backup.Verification
	if !c.Spec.Backup.Verifies() || v.Schedule == "" {
		return false, 0, nil
	}
	slots, err := schedule.Parse(v.Schedule, "")
	if err != nil {
		return false, 0, fmt.Errorf("%s.verification.schedule: %w", fieldBackup, err)
	}
	// Slots that pass during a run are skipped.
	since := c.CreationTimestamp.Time
	if last.StoppedAt != nil {
		since = last.StoppedAt.Time
	}
	next := slots.Next(since)
	if next.IsZero() || s.Backup.LastSuccessful == nil || c.Hibernated() {
		return false, 0, nil
	}
	return !next.After(f.now), max(0, next.Sub(f.now)), nil
}

// mayBeCorrected reports whether the spec has changed since a verification failed.
func mayBeCorrected(c *api.Cluster, s *api.ClusterStatus) bool {
	last := meta.FindStatusCondition(s.Conditions, api.ConditionBackupVerified)
	failed := last != nil && last.Status == metav1.ConditionFalse && last.Reason != api.ReasonInvalid
	return failed && last.ObservedGeneration < c.Generation && c.Spec.Backup.Verifies() && !c.Hibernated()
}

func (p *pass) followVerification(ctx context.Context, run *api.VerificationStatus) error {
	p.requeue(pollBusy)
	state, err := p.Jobs.Observe(ctx, p.cluster.Namespace, run.JobName)
	if err != nil {
		return err
	}
	if state.Superseded(p.cluster) {
		return p.restart(ctx, run.JobName)
	}
	if !state.Exists {
		if warning := p.Jobs.ScratchWarning(ctx, p.cluster, p.cluster.Spec.Backup.JobTemplate); warning != "" {
			p.warn("scratch", api.EventScratchRetained, "%s", warning)
		}
	}
	// Without its snapshots, a Job would find their backups missing.
	if needsStart(state) && p.snapshotsKnown {
		err := p.start(ctx, run.JobName, protocol.Job{Verify: verifyJob(p.cluster)})
		if _, misconfigured := errors.AsType[*protocol.Failure](err); misconfigured && !state.Exists {
			state.Result = &protocol.JobResult{Failure: protocol.FailureOf(err)}
		} else if err != nil {
			p.warn("verify", api.EventApplyFailed, "cannot start the verification Job %s: %s", run.JobName, err)
			return err
		}
	}
	switch needed := state.NeededSnapshot(); {
	case needed != "" && needed != run.VolumeSnapshot:
		// The plan changes again only if a backup completes or is lost meanwhile.
		run.JobName, run.VolumeSnapshot, run.Progress = p.verifyJobName(run.JobName), needed, nil
	case state.Retryable() && run.Retries < jobs.MaxRetries:
		run.JobName, run.Retries, run.Progress = p.verifyJobName(run.JobName), run.Retries+1, nil
		p.warn("verify", api.ReasonBackupRetrying, "the verification starts again: %s", state.RetryMessage())
	case state.Result != nil:
		recordVerification(p.facts, p.next, state.Result)
	case state.Waiting != "":
		run.Progress = &api.JobProgress{Step: truncate(protocol.StepWaiting + ": " + state.Waiting)}
	case state.Progress != nil:
		run.Progress = state.Progress
	}
	return nil
}

func verifyJob(c *api.Cluster) *protocol.VerifyJob {
	job := &protocol.VerifyJob{Server: jobs.ServerSettings(asPrimary(c))}
	if v := c.Spec.Backup.Verification; v != nil {
		job.SQL = v.SQL
	}
	if s := c.Status.Backup; s != nil {
		job.LastLongTerm = s.LastVerifiedLongTerm
	}
	return job
}

func recordVerification(f *facts, s *api.ClusterStatus, result *protocol.JobResult) {
	run := s.Backup.Verification
	run.StoppedAt, run.Progress = seconds(f.now), nil
	if failure := result.Failure; failure != nil {
		f.set(s, api.ConditionBackupVerified, condition(metav1.ConditionFalse, string(failure.Cause), "the verification failed: "+failure.Message))
		return
	}
	passed := result.Verify
	run.RecoverySeconds = int64(math.Ceil(passed.RecoveryTime.Seconds()))
	s.Backup.LastVerified, s.Backup.LastVerifiedLongTerm = seconds(f.now), cmp.Or(passed.LongTermID, s.Backup.LastVerifiedLongTerm)
	f.set(s, api.ConditionBackupVerified, condition(metav1.ConditionTrue, api.ReasonVerified,
		fmt.Sprintf("recovered from backup %s in %d s; tables with matching checksums: %d", passed.BackupID, run.RecoverySeconds, passed.Tables)+longTermRemark(passed)))
}
