package view

import (
	"cmp"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// RestoreState describes the progress or the result of a Restore.
func RestoreState(r *api.Restore) string {
	st := &r.Status
	completed := meta.FindStatusCondition(st.Conditions, api.ConditionCompleted)
	switch cleaned := meta.FindStatusCondition(st.Conditions, api.ConditionCleanedUp); {
	case completed == nil:
		return "waiting for the operator"
	case RestoreRepeated(r):
		return fmt.Sprintf("the Restore %s loaded nothing. %s", r.Name, st.Warning)
	case st.Phase == api.RestoreCompleted:
		return restored(r, completed.Message)
	case st.Phase == api.RestoreFailed:
		return fmt.Sprintf("the Restore %s failed (%s): %s", r.Name, completed.Reason, st.Error)
	case st.Error != "" && cleaned != nil && cleaned.Reason != api.ReasonRestoreInUse:
		return fmt.Sprintf("stopping (%s): %s", completed.Reason, cleaned.Message)
	case st.Error != "":
		return join("stopping", st.Error)
	case st.Progress != nil && completed.Reason == api.ReasonBackupRunning:
		return Progress(*st.Progress)
	}
	return join(string(cmp.Or(st.Phase, api.RestorePending)), completed.Message)
}

// RestoreRepeated reports whether a Restore completed without reading a backup, because one with its name and spec had
// run before.
func RestoreRepeated(r *api.Restore) bool {
	if r.Spec.Undo != nil {
		completed := meta.FindStatusCondition(r.Status.Conditions, api.ConditionCompleted)
		return completed != nil && completed.Reason == api.ReasonRestoreRepeated
	}
	return r.Status.Phase == api.RestoreCompleted && r.Status.BackupID == ""
}

func restored(r *api.Restore, summary string) string {
	st := &r.Status
	text := fmt.Sprintf("Restore %s completed; tables: %d, rows: %d", r.Name, st.TableCount, st.Rows)
	if r.Spec.Undo != nil {
		text = fmt.Sprintf("Restore %s %s", r.Name, summary)
	}
	if st.RecoveredTime != nil {
		text += ", as of " + Stamp(st.RecoveredTime.Time)
	}
	if st.ReplacedIn != "" {
		text += fmt.Sprintf("\nThe replaced tables are in the database %s. Drop it when you no longer need them.", st.ReplacedIn)
	}
	if r.Spec.Exact && st.ReplacedIn != "" {
		text += "\nTo undo this Restore, stop the application and run:\n  " +
			sqlscript.UndoCommand(r.Namespace, r.Spec.Cluster.Name, string(st.ReplacedIn))
	}
	if st.Warning != "" {
		text += "\nWarning: " + st.Warning
	}
	return text
}
