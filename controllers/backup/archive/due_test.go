package archive

import (
	"strconv"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/util/validation"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func (f *facts) addAutomatic(phase api.BackupPhase, attempt int, at time.Time) *api.Backup {
	b := f.add("auto"+strconv.Itoa(len(f.backups)), phase, at)
	template := automaticBackup(f.cluster, "", attempt)
	b.Labels, b.Annotations = template.Labels, template.Annotations
	return b
}

func TestAnAutomaticBackupIsCreatedOnlyWhenItCanHelp(t *testing.T) {
	for _, tc := range []struct {
		name    string
		given   func(*facts)
		attempt string // empty for no Backup
		wait    time.Duration
	}{
		{"no base", func(*facts) {}, "1", 0},
		{"recoverable", func(f *facts) { f.checked("", false) }, "", 0},
		{"a new gap", func(f *facts) { f.checked(protocol.CauseTargetInGap, true); f.state().Bases = 1 }, "", gapGrace},
		{"a lasting gap", func(f *facts) { f.checked(protocol.CauseTargetInGap, true); f.state().Bases = 1; f.step(gapGrace) }, "1", 0},
		{"a report of an earlier generation", func(f *facts) { f.cluster.Status.CurrentPrimaryGeneration++ }, "", 0},
		{"the store is down", func(f *facts) { f.primary().Archive.Failure = &protocol.Failure{Cause: protocol.CauseStoreFull} }, "", 0},
		{"a Backup is pending", func(f *facts) { f.add("b", "", noon) }, "", 0},
		{"a Backup runs to another store", func(f *facts) { f.add("b", api.BackupRunning, noon).Spec.ObjectStore = bucket("other").ObjectStore }, "1", 0},
		{"the archiver has not seen the last one", func(f *facts) { f.add("b", api.BackupCompleted, noon) }, "", seenGrace},
		{"the archiver never sees the last one", func(f *facts) { f.add("b", api.BackupCompleted, noon.Add(-seenGrace)) }, "1", 0},
		{"the last one did not help", func(f *facts) { f.state().NewestBase = f.addAutomatic(api.BackupCompleted, 1, noon).Name }, "", firstBackoff},
		{"the third failed", func(f *facts) { f.addAutomatic(api.BackupFailed, 3, noon) }, "", 4 * firstBackoff},
		{"the hundredth failed", func(f *facts) { f.addAutomatic(api.BackupFailed, 100, noon) }, "", longestBackoff},
		{"the settings have changed since", func(f *facts) { f.addAutomatic(api.BackupFailed, 9, noon).Status.JobSettings = "{}" }, "1", 0},
		{"the delay has passed", func(f *facts) { f.addAutomatic(api.BackupFailed, 1, noon); f.step(firstBackoff) }, "2", 0},
		{"one failed before the archive was last recoverable", func(f *facts) { f.addAutomatic(api.BackupFailed, 9, noon.Add(-time.Minute)) }, "1", 0},
	} {
		f := healthy()
		f.checked(protocol.CauseBackupNotFound, true).BackedUp, f.state().Bases = time.Time{}, 0
		f.step(0)
		tc.given(f)
		b, wait := nextBackup(f, f.step(0))
		var attempt string
		if b != nil {
			attempt = b.Annotations[api.AnnotationBackupAttempt]
		}
		if attempt != tc.attempt || wait != tc.wait {
			t.Errorf("%s: attempt %q after %s, want %q after %s", tc.name, attempt, wait, tc.attempt, tc.wait)
		}
	}
}

func TestFailedAutomaticBackupsDoNotPileUp(t *testing.T) {
	f := healthy()
	f.add("the user's", api.BackupFailed, noon.Add(-time.Hour))
	for i := range keptFailures + 1 {
		f.addAutomatic(api.BackupFailed, i+1, noon.Add(-time.Duration(i)*time.Minute))
	}
	NewWithT(t).Expect(surplusFailures(f.automatic())).To(ConsistOf(HaveField("Name", "auto4")))
}

func TestNamesFitWithTheLongestClusterName(t *testing.T) {
	c := archivingCluster()
	for len(c.Name) < api.MaxClusterNameLength {
		c.Name += "x"
	}
	for _, name := range []string{automaticBackup(c, "", 1).Name, pruneJobName(c)} {
		NewWithT(t).Expect(validation.IsDNS1123Label(name)).To(BeEmpty())
	}
}

func TestRetentionRunsAfterEachBackupAndDaily(t *testing.T) {
	g, f := NewWithT(t), healthy()
	g.Expect(pruneDue(f, f.step(0))).To(BeFalse(), "nothing is stored")
	f.add("first", api.BackupCompleted, noon)
	g.Expect(pruneDue(f, f.step(0))).To(BeTrue())
	f.cluster.Status.LastRetentionRunTime = seconds(noon)
	g.Expect(pruneDue(f, f.step(pruneInterval-time.Second))).To(BeFalse())
	g.Expect(pruneDue(f, f.step(time.Second))).To(BeTrue())
	f.cluster.Status.LastRetentionRunTime = seconds(f.now)
	f.add("second", api.BackupCompleted, f.now.Add(time.Minute))
	g.Expect(pruneDue(f, f.step(time.Minute))).To(BeTrue())
}

// The last usable backup, and those of other archives and stores, must keep their objects.
func TestOnlyBackupsBeforeTheOldestKeptBaseExpire(t *testing.T) {
	g, f := NewWithT(t), healthy()
	kept, old := noon.Add(123456789*time.Nanosecond), noon.Add(-time.Hour)
	f.add("expired", api.BackupCompleted, old)
	f.add("kept", api.BackupCompleted, kept)
	f.add("failed", api.BackupFailed, old)
	f.add("predecessor", api.BackupCompleted, old).Status.ArchiveID = "another"
	f.add("elsewhere", api.BackupCompleted, old).Status.Store = bucket("other")
	g.Expect(expired(f, kept)).To(ConsistOf(HaveField("Name", "expired")))
	g.Expect(expired(f, time.Time{})).To(BeEmpty())
}

func TestAVerificationRunsOnRequestAndOncePerSlot(t *testing.T) {
	const hourly = "0 0 * * * *"
	for _, tc := range []struct {
		name, schedule, request string
		backups                 bool
		last                    *api.VerificationStatus
		due                     bool
		wait                    time.Duration
	}{
		{name: "not configured", backups: true},
		{name: "a request", request: "1", due: true},
		{name: "a request that was served", request: "1", last: &api.VerificationStatus{Request: "1"}},
		{name: "no backup yet", schedule: hourly},
		{name: "missed slots", schedule: hourly, backups: true, due: true},
		{name: "after a run", schedule: hourly, backups: true, last: &api.VerificationStatus{StoppedAt: seconds(noon)}, wait: time.Hour},
	} {
		f := healthy()
		f.cluster.Annotations = map[string]string{api.AnnotationVerifyBackup: tc.request}
		f.cluster.Spec.Backup.Verification = &api.BackupVerification{Schedule: tc.schedule}
		f.cluster.Status.Backup.Verification = tc.last
		if tc.backups {
			f.add("b", api.BackupCompleted, noon)
		}
		if due, wait, err := verificationDue(f, f.step(0)); due != tc.due || wait != tc.wait || err != nil {
			t.Errorf("%s: due %t after %s (%v), want %t after %s", tc.name, due, wait, err, tc.due, tc.wait)
		}
	}
	f := healthy()
	f.add("b", api.BackupCompleted, noon)
	f.cluster.Spec.Backup.Verification = &api.BackupVerification{Schedule: hourly, Enabled: new(false)}
	if due, wait, err := verificationDue(f, f.step(0)); due || wait != 0 || err != nil {
		t.Errorf("turned off: due %t after %s (%v)", due, wait, err)
	}
	f.cluster.Spec.Backup.Verification = &api.BackupVerification{Schedule: "0 3 * * *"}
	_, _, err := verificationDue(f, f.step(0))
	NewWithT(t).Expect(err).To(MatchError(ContainSubstring("spec.backup.verification.schedule")))
}
