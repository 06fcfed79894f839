package archive

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// checked lets the primary report a finished check; an empty cause is a success.
func (f *facts) checked(cause protocol.Cause, needsBackup bool) *protocol.StoreCheck {
	check := &protocol.StoreCheck{Generation: 1, Done: true, NeedsBackup: needsBackup, BackedUp: noon, NewestBaseAt: noon}
	if cause != "" {
		check.Failure = &protocol.Failure{Cause: cause, Message: "why"}
	}
	if f.primary().Archive.Check = check; f.state() != nil {
		f.state().Recoverable = cause == ""
	}
	return check
}

func withoutArchiving(f *facts) *facts {
	f.cluster.Spec.Backup.ContinuousArchiving.Enabled, f.primary().Archive.State = new(false), nil
	f.add("b", api.BackupCompleted, noon)
	return f
}

func TestRecoverableIsWhatThePrimaryFoundInTheStore(t *testing.T) {
	const available, anyDonor = "True/BackupAvailable", "any"
	for _, tc := range []struct {
		name      string
		given     func(*facts)
		condition string
		windows   int
		// donor is that of the automatic Backup; empty for none.
		donor api.BackupTarget
	}{
		{"readable", func(f *facts) { f.checked("", false) }, available, 1, ""},
		{"a new primary has not checked yet", func(f *facts) { f.primary().Archive.Check = &protocol.StoreCheck{Generation: 1} }, available, 1, ""},
		{"a former primary's check", func(f *facts) { f.checked(protocol.CauseObjectMissing, true).Generation = 0 }, available, 1, ""},
		{"it started empty beside another archive", func(f *facts) {
			f.checked("", false)
			f.cluster.Spec.Bootstrap = &api.BootstrapConfiguration{RecoverIfExists: &api.RecoverIfExists{Enabled: true}}
			f.primary().StoreAccess = &protocol.StoreAccess{OtherArchive: "why"}
		}, "False/AmbiguousArchive", 1, ""},
		{"a lost object", func(f *facts) { f.checked(protocol.CauseObjectMissing, true) }, "False/ObjectMissing", 1, anyDonor},
		{"a replaced key", func(f *facts) { f.checked(protocol.CauseWrongEncryptionKey, true) }, "False/WrongEncryptionKey", 1, anyDonor},
		{"only an older backup has the primary's version", func(f *facts) {
			f.checked("", false).OtherVersion = true
		}, "False/IncompatibleServer", 1, api.BackupTargetPrimary},
		{"the same without archiving", func(f *facts) {
			withoutArchiving(f).checked("", false).OtherVersion = true
		}, "False/IncompatibleServer", 0, api.BackupTargetPrimary},
		{"denied", func(f *facts) { f.checked(protocol.CauseStoreAccessDenied, false) }, "False/StoreAccessDenied", 0, ""},
		{"the bucket is emptied right after a backup", func(f *facts) {
			f.add("b", api.BackupCompleted, noon)
			f.checked(protocol.CauseBackupNotFound, true)
		}, "False/NoBaseBackup", 1, anyDonor},
		{"a reset", func(f *facts) {
			f.checked(protocol.CauseBackupNotFound, true)
			f.state().HistoryStartedAt, f.state().Bases = noon, 0
		}, "False/HistoryRestarted", 1, api.BackupTargetPrimary},
		{"no archiving, readable", func(f *facts) { withoutArchiving(f).checked("", false) }, available, 0, ""},
		{"no archiving, not checked", func(f *facts) { withoutArchiving(f).checked("", false).Done = false }, "Unknown/ArchiverStarting", 0, ""},
		{"no archiving, emptied", func(f *facts) { withoutArchiving(f).checked(protocol.CauseBackupNotFound, true) }, "False/NoBaseBackup", 0, anyDonor},
		{"no archiving, only an older backup is left", func(f *facts) {
			withoutArchiving(f).checked("", false).NewestBaseAt = noon.Add(-time.Hour)
		}, "False/ObjectMissing", 0, anyDonor},
		{"no archiving, the check precedes the backup", func(f *facts) {
			withoutArchiving(f).checked(protocol.CauseBackupNotFound, true).BackedUp = time.Time{}
		}, "Unknown/ArchiverStarting", 0, ""},
		{"no archiving, and never a backup", func(f *facts) {
			withoutArchiving(f).checked(protocol.CauseBackupNotFound, true)
			f.backups = nil
		}, "False/NoBaseBackup", 0, ""},
	} {
		f := healthy()
		tc.given(f)
		s := f.step(time.Second)
		var donor api.BackupTarget
		if b, _ := nextBackup(f, s); b != nil {
			if donor = b.Spec.Target; donor == "" {
				donor = anyDonor
			}
		}
		if got := shown(s, api.ConditionRecoverable); got != tc.condition || len(s.Backup.Recoverable) != tc.windows || donor != tc.donor {
			t.Errorf("%s: %s with the windows %v and a backup from %q", tc.name, got, s.Backup.Recoverable, donor)
		}
	}
}

func TestTheWindowEndsWhenThePrimaryCannotArchive(t *testing.T) {
	f := healthy()
	f.primary().Archive = &protocol.Archive{Failure: &protocol.Failure{Cause: protocol.CauseStoreFull}}
	if w := f.step(time.Hour).Backup.Recoverable; len(w) != 1 || w[0].To == nil || w[0].To.After(noon) {
		t.Errorf("the windows are %v", w)
	}
}

func TestTheWindowEndsWhileThePrimaryIsLost(t *testing.T) {
	f := healthy()
	f.reports, f.cluster.Status.PrimaryFailingSince = nil, new(metav1.NewMicroTime(noon))
	if w := f.step(time.Minute).Backup.Recoverable; len(w) != 1 || w[0].To == nil || w[0].To.After(noon) {
		t.Errorf("without a primary, the windows are %v; want one that ends before its loss", w)
	}
}
