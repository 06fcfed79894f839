package cmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestALongScriptReportsItsProgress(t *testing.T) {
	path := filepath.Join(t.TempDir(), "dump.sql")
	if err := os.WriteFile(path, make([]byte, 4<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for want, in := range map[string]io.Reader{
		"Sent 1 of 4 MiB (25%) after 10s.\nSent all 4 MiB after 20s.\n": file,
		"Sent 1 MiB after 10s.\nSent all 4 MiB after 20s.\n":            strings.NewReader(strings.Repeat("x", 4<<20)),
		"": strings.NewReader("DO SLEEP(20);"),
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			p := startProgress(in, &out)
			io.CopyN(io.Discard, p, 1<<20)
			time.Sleep(progressEvery + time.Second)
			io.Copy(io.Discard, p)
			time.Sleep(progressEvery)
			p.stop()
			if out.String() != want {
				t.Errorf("got %q, want %q", &out, want)
			}
		})
	}
}
