package backup

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestOnlyAnUnknownMethodIsUnsupported(t *testing.T) {
	for method, supported := range map[api.BackupMethod]bool{
		"": true, api.BackupMethodClone: true, api.BackupMethodXtrabackup: true, api.BackupMethodVolumeSnapshot: true,
		api.BackupMethodLogical: true, "tape": false,
	} {
		if why := unsupportedMethod(method); (why == "") != supported {
			t.Errorf("%q: %q", method, why)
		}
	}
}
