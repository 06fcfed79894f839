package archiver

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func TestChangedSettingsEndOnePauseAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := New(Options{DestinationFile: filepath.Join(t.TempDir(), protocol.ArchiveFile)})
		a.failure = protocol.FailureOf(a.reload())
		if err := os.WriteFile(a.o.DestinationFile, []byte("{}"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, want := range []time.Duration{minBackoff, maxBackoff} {
			begun := time.Now()
			if a.sleep(t.Context(), maxBackoff); time.Since(begun) != want {
				t.Errorf("paused for %s, want %s", time.Since(begun), want)
			}
		}
	})
}
