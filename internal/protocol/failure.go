package protocol

import (
	"errors"
	"fmt"
)

// Cause classifies why a backup, archiving or a recovery failed. It is the reason of conditions and events.
type Cause string

// The causes.
const (
	CauseStoreMisconfigured  Cause = "StoreMisconfigured"
	CauseStoreUnreachable    Cause = "StoreUnreachable"
	CauseStoreUntrusted      Cause = "StoreCertificateUntrusted"
	CauseStoreAccessDenied   Cause = "StoreAccessDenied"
	CauseStoreFull           Cause = "StoreFull"
	CauseStoreLocked         Cause = "StoreLocked"
	CauseBucketNotFound      Cause = "BucketNotFound"
	CauseObjectMissing       Cause = "ObjectMissing"
	CauseObjectDamaged       Cause = "ObjectDamaged"
	CauseObjectExists        Cause = "ObjectExists"
	CauseWrongEncryptionKey  Cause = "WrongEncryptionKey"
	CauseUnknownFormat       Cause = "UnknownFormat"
	CauseBackupNotFound      Cause = "BackupNotFound"
	CauseAmbiguousArchive    Cause = "AmbiguousArchive"
	CauseInvalidTarget       Cause = "InvalidRecoveryTarget"
	CauseTargetBeforeBackup  Cause = "TargetBeforeBackup"
	CauseTargetBeyondArchive Cause = "TargetBeyondArchive"
	CauseTargetInGap         Cause = "TargetInGap"
	CauseTargetDisowned      Cause = "TargetDisowned"
	CauseIncompatibleServer  Cause = "IncompatibleServer"
	CauseCloneFailed         Cause = "CloneFailed"
	CauseReplayFailed        Cause = "ReplayFailed"
	CauseChecksumMismatch    Cause = "ChecksumMismatch"
	CauseKeyringNotCopied    Cause = "KeyringNotCopied"
	CauseCheckFailed         Cause = "CheckFailed"
	CauseBinlogUnreadable    Cause = "BinlogUnreadable"
	CauseVolumeFull          Cause = "VolumeFull"
	// CauseArchiveInUse is an archive whose Cluster may still be running, so that no other may take its place.
	CauseArchiveInUse Cause = "ArchiveInUse"
	// CauseArchiveExists is an archive of a new Cluster's name, which the spec neither recovers nor gives up.
	CauseArchiveExists Cause = "ArchiveExists"
	// CauseInterrupted is a Job whose Pod was evicted or deleted.
	CauseInterrupted Cause = "Interrupted"
	// CauseIncompatibleSettings is a running server whose variables do not allow archiving.
	CauseIncompatibleSettings Cause = "IncompatibleSettings"
	// CauseOther is every error without a more specific cause.
	CauseOther Cause = "Failed"
)

// Failure is an error with its cause. The message states the fact and, where there is one, the remedy.
type Failure struct {
	Cause   Cause  `json:"cause"`
	Message string `json:"message"`
	// Snapshot goes with CauseSnapshotNeeded.
	Snapshot string `json:"snapshot,omitempty"`
}

func (f *Failure) Error() string { return f.Message }

// Failf returns a Failure.
func Failf(cause Cause, format string, args ...any) error {
	return &Failure{Cause: cause, Message: fmt.Sprintf(format, args...)}
}

// CauseOf returns the cause of the first Failure in err's chain, CauseOther if there is none, and "" for nil.
func CauseOf(err error) Cause {
	if err == nil {
		return ""
	}
	if f, ok := errors.AsType[*Failure](err); ok {
		return f.Cause
	}
	return CauseOther
}

// FailureOf converts err, with its whole message, for a report. It returns nil for nil.
func FailureOf(err error) *Failure {
	if err == nil {
		return nil
	}
	return &Failure{Cause: CauseOf(err), Message: err.Error(), Snapshot: NeededSnapshot(err)}
}
