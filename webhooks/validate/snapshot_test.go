package validate_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/webhooks/validate"
)

func TestSnapshotsWithAnEncryptionKeyGiveAWarning(t *testing.T) {
	for spec, want := range map[string]bool{
		"objectStore: {$GCS, $IDENTITY, encryptionKey: $KEY}, volumeSnapshot: {}": true,
		"volumeStore: {encryptionKey: $KEY}, volumeSnapshot: {}":                  true,
		"objectStore: {$GCS, $IDENTITY, encryptionKey: $KEY}":                     false,
		"objectStore: {$GCS, $IDENTITY}, volumeSnapshot: {}":                      false,
	} {
		got := validate.NewAdvice(valid(), withSpec(t, valid(), "backup: {"+cloudParts.Replace(spec)+"}"))
		if strings.Contains(strings.Join(got, "\n"), "spec.backup.volumeSnapshot: ") != want {
			t.Errorf("%s: %q", spec, got)
		}
	}
}
