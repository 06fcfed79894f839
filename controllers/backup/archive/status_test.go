package archive

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestConditionsFollowThePrimarysReport(t *testing.T) {
	const ok, linear, available = "True/Archiving", "False/NotForked", "True/BackupAvailable"
	denied := &protocol.Failure{Cause: protocol.CauseStoreAccessDenied, Message: "denied"}
	for _, tc := range []struct {
		name                           string
		given                          func(*facts)
		archiving, forked, recoverable string
	}{
		{"healthy", func(*facts) {}, ok, linear, available},
		{"the store refuses", func(f *facts) { f.primary().Archive.Failure = denied }, "False/StoreAccessDenied", linear, available},
		{"the takeover fails", func(f *facts) { f.primary().Archive = &protocol.Archive{Failure: denied} }, "False/StoreAccessDenied", linear, available},
		{"a Secret is missing", func(f *facts) { f.storeProblem = &problem{"StoreMisconfigured", "gone"} }, "False/StoreMisconfigured", linear, "False/StoreMisconfigured"},
		{"the volume store restarts", func(f *facts) { f.storeProblem = waiting("starting") }, ok, linear, available},
		{"no base", func(f *facts) { f.checked(protocol.CauseBackupNotFound, true) }, ok, linear, "False/NoBaseBackup"},
		{"a gap", func(f *facts) { f.checked(protocol.CauseTargetInGap, true) }, ok, linear, "False/ArchiveGap"},
		{"a fork", func(f *facts) { f.state().Forked = true }, ok, "True/TransactionsDisowned", available},
		{"the primary is unreachable", func(f *facts) { clear(f.reports) }, ok, linear, available},
		{"a new primary has not taken over yet", func(f *facts) { f.primary().Archive.State = nil }, ok, linear, available},
		{"a manager has not seen the spec yet", func(f *facts) { f.primary().Archive = nil }, "Unknown/ArchiverStarting", linear, available},
		{
			"hibernated", func(f *facts) {
				f.set(&f.cluster.Status, api.ConditionHibernated, condition(metav1.ConditionTrue, api.ReasonHibernated, ""))
			}, "Unknown/Hibernated", linear, available,
		},
		{"the store alone", func(f *facts) {
			f.cluster.Spec.Backup.ContinuousArchiving, f.cluster.Status.ManagerProtocol = nil, api.ProtocolSafeDefaults
		}, "True/Archiving", linear, available},
		{
			"the store alone, with outdated managers", func(f *facts) { f.cluster.Spec.Backup.ContinuousArchiving = nil },
			"False/RestartRequired", "", available,
		},
		{"archiving is turned off", func(f *facts) { f.cluster.Spec.Backup.ContinuousArchiving.Enabled = new(false) }, "", "", available},
		{"spec.backup is removed", func(f *facts) { f.cluster.Spec.Backup = nil }, "", "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			g, f := NewWithT(t), healthy()
			tc.given(f)
			s := f.step(time.Second)
			g.Expect([]string{
				shown(s, api.ConditionContinuousArchiving), shown(s, api.ConditionArchiveForked), shown(s, api.ConditionRecoverable),
			}).To(Equal([]string{tc.archiving, tc.forked, tc.recoverable}))
			g.Expect(f.step(time.Second)).To(Equal(s), "the same facts must cause no second write")
		})
	}
}

// A demoted primary must not decide what is disowned, and the set must outlast a primary for the next election.
func TestOnlyTheCurrentPrimaryAndGenerationChangeWhatIsDisowned(t *testing.T) {
	g, f := NewWithT(t), healthy()
	f.state().Disowned = gtids("8-10")
	g.Expect(f.disownedChanged()).To(BeTrue())
	stored := f.step(0).ContinuousArchiving
	g.Expect(stored.DisownedGTIDs).To(Equal(serverUUID + ":8-10"))

	f.state().Disowned, f.state().Covered = gtids("99"), gtids("1-99")
	f.cluster.Status.CurrentPrimaryGeneration = 2
	g.Expect(f.disownedChanged()).To(BeFalse())
	g.Expect(f.step(0).ContinuousArchiving).To(Equal(stored), "an earlier generation")
	f.state().Generation, f.cluster.Status.CurrentPrimary = 2, "c1-2"
	g.Expect(f.step(0).ContinuousArchiving).To(Equal(stored), "another instance")

	f.cluster.Spec.Backup.ContinuousArchiving.Enabled = new(false)
	g.Expect(f.step(0).ContinuousArchiving).To(BeNil())
}

func TestOnlyRoutineChangesAreDelayed(t *testing.T) {
	upload := func(f *facts) { f.state().Covered, f.state().LastUpload = gtids("1-11"), noon }
	for _, tc := range []struct {
		name   string
		change func(*facts)
		want   time.Duration
	}{
		{"an upload", upload, 20 * time.Second},
		{"disowned", func(f *facts) { f.state().Disowned = gtids("10") }, 0},
		{"missing", func(f *facts) { f.state().Missing = gtids("5") }, 0},
		{"a failure", func(f *facts) { f.primary().Archive.Failure = &protocol.Failure{Cause: protocol.CauseStoreFull} }, 0},
		{"a backup", func(f *facts) { f.add("b", api.BackupCompleted, noon) }, 0},
	} {
		f := healthy()
		before := f.cluster.Status.DeepCopy()
		tc.change(f)
		if got := writeDelay(before, f.step(0), 10*time.Second); got != tc.want {
			t.Errorf("%s waits %s, want %s", tc.name, got, tc.want)
		}
	}
	f := healthy()
	f.cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(noon))
	before := f.cluster.Status.DeepCopy()
	upload(f)
	if writeDelay(before, f.step(0), time.Hour) == 0 {
		t.Error("an upload is written during a failover")
	}
}

func TestANewErrorOfAnImportIsWrittenBeforeThereIsAPrimary(t *testing.T) {
	before := &api.ClusterStatus{
		PrimaryTransition: &api.PrimaryTransition{Kind: api.TransitionBootstrap, Generation: 1},
		Conditions:        []metav1.Condition{{Type: api.ConditionImported, Message: "first"}},
	}
	after := before.DeepCopy()
	after.Conditions[0].Message = "second"
	if wait := writeDelay(before, after, statusInterval); wait != 0 {
		t.Errorf("it waits %s", wait)
	}
}

func TestWindowsShowOnlyValidTargets(t *testing.T) {
	g, f := NewWithT(t), healthy()
	at := func(millis int) time.Time { return noon.Add(time.Duration(millis) * time.Millisecond) }
	f.state().Windows = []protocol.Window{{From: at(100), To: at(900)}, {From: at(1500), To: at(3500)}, {From: at(5000), To: at(7900)}}
	g.Expect(f.step(time.Minute).Backup.Recoverable).To(Equal([]api.RecoverableWindow{
		{From: *seconds(at(2000)), To: seconds(at(3000))}, {From: *seconds(at(5000))},
	}))
	f.state().PendingSince = at(8000)
	g.Expect(f.step(0).Backup.Recoverable[1].To).To(Equal(seconds(at(7000))), "archiving lags")
}

func TestTheLastBackupOutlastsItsObjectButNotItsStore(t *testing.T) {
	g, f := NewWithT(t), healthy()
	f.add("predecessor", api.BackupCompleted, noon).Status.ArchiveID = "another"
	f.add("failed", api.BackupFailed, noon)
	g.Expect(f.step(0).Backup.LastSuccessful).To(BeNil())
	f.add("b", api.BackupCompleted, noon.Add(-time.Hour))
	want, all := seconds(noon.Add(-time.Hour)), f.backups
	g.Expect(f.step(0).Backup.LastSuccessful).To(Equal(want))
	f.backups = nil
	g.Expect(f.step(0).Backup.LastSuccessful).To(Equal(want))
	f.backups, f.cluster.Spec.Backup.Store = all, bucket("other")
	g.Expect(f.step(0).Backup.LastSuccessful).To(BeNil())
}

func TestALongErrorFitsIntoTheStatus(t *testing.T) {
	f := healthy()
	f.primary().Archive.Failure = &protocol.Failure{Cause: protocol.CauseOther, Message: strings.Repeat("é", 1<<16)}
	for _, c := range f.step(0).Conditions {
		NewWithT(t).Expect(len(c.Message)).To(BeNumerically("<=", maxMessage+len("…")))
	}
}

func TestARemovedStoreIsReportedUnderTheProfile(t *testing.T) {
	for _, profile := range []api.Profile{"", api.ProfileProduction} {
		g, f := NewWithT(t), healthy()
		f.step(time.Second)
		f.cluster.Spec.Profile, f.cluster.Spec.Backup = profile, nil
		s := f.step(time.Second)
		g.Expect(meta.IsStatusConditionFalse(s.Conditions, api.ConditionRecoverable)).To(Equal(profile != ""))
		g.Expect(f.step(time.Second)).To(Equal(s))
	}
}

func TestTheStatusHasTheHistoryOfAdoptedVolumes(t *testing.T) {
	g, f := NewWithT(t), healthy()
	from, to := noon.Add(-48*time.Hour), noon.Add(-time.Hour)
	check := f.checked(protocol.CauseBackupNotFound, true)
	check.Inherited = &protocol.Inherited{Windows: []protocol.Window{{From: from, To: to}}, NewestBaseAt: from}
	f.state().Windows = nil
	s := f.step(time.Minute)
	earlier := api.RecoverableWindow{From: *seconds(from), To: seconds(to)}
	g.Expect(s.Backup.LastSuccessful).To(Equal(seconds(from)))
	g.Expect(s.Backup.Recoverable).To(Equal([]api.RecoverableWindow{earlier}))
	g.Expect(s.Conditions).To(ContainElement(HaveField("Message", ContainSubstring("before the volumes were adopted"))))
	b, _ := nextBackup(f, s)
	g.Expect(b).NotTo(BeNil(), "the present data still needs a backup")

	f.checked("", false).Inherited = check.Inherited
	f.state().Windows = []protocol.Window{{From: noon, To: noon}}
	g.Expect(f.step(time.Minute).Backup.Recoverable).To(Equal([]api.RecoverableWindow{earlier, {From: *seconds(noon)}}))
}
