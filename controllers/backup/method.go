package backup

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
)

// unsupportedMethod returns the message for a method that only a later version knows, or "". The CRDs can be newer than
// the operator, which must then not take another kind of backup instead.
func unsupportedMethod(method api.BackupMethod) string {
	switch method {
	case "", api.BackupMethodClone, api.BackupMethodXtrabackup, api.BackupMethodVolumeSnapshot, api.BackupMethodLogical:
		return ""
	}
	return fmt.Sprintf("spec.method: this operator does not support %q; upgrade it, or use another method", method)
}
