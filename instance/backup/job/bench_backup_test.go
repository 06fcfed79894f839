package job_test

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

const backupRounds = 3

// TestBenchmarkFullBackup is "make bench-backup BENCH=FullBackup".
func TestBenchmarkFullBackup(t *testing.T) {
	b, size := newBench(t)
	b.load(t, size)
	b.compareBackup(t)
}

// compareBackup alternates full backups with their baseline, and reports the medians. It keeps the first backup as
// "base", and returns what that one took.
func (b *bench) compareBackup(t *testing.T) (base child) {
	t.Helper()
	var ours, baseline []child
	var size int64
	for round := range backupRounds {
		if round == 0 {
			ours = append(ours, b.measureBackup(t, "base", nil))
		} else {
			ours = append(ours, b.measureBackup(t, fmt.Sprint("repeat-", round), nil))
			b.remove(t)
		}
		var copied child
		copied, size = b.cloneTarUpload(t)
		baseline = append(baseline, copied)
		fmt.Fprintf(os.Stderr, "  clone + upload: cnmsql %.1f + %.1f s, baseline %.1f + %.1f s; cnmsql's memory %.0f MiB\n",
			ours[round].clone(), ours[round].upload(), copied.clone(), copied.upload(), ours[round].memory)
	}
	row := func(name string, seconds func(child) float64, target, what string) {
		b.row(name, "s", median(ours, seconds), median(baseline, seconds), target, what)
	}
	row("backup", func(c child) float64 { return c.clone() + c.upload() }, "<= 1.1", "CLONE LOCAL, tar | zstd -3, upload")
	row("  with server starts", func(c child) float64 { return c.total.Seconds() }, "", "the same")
	row("  clone", child.clone, "", "CLONE LOCAL")
	row("  upload", child.upload, "", "tar | zstd -3, upload")
	b.row("  size", "MiB", float64(b.manifest(t, "base").Size)/(1<<20), float64(size)/(1<<20), "", "the same")
	return ours[0]
}

func (c child) clone() float64  { return c.took[protocol.StepCloning].Seconds() }
func (c child) upload() float64 { return c.took[protocol.StepUploading].Seconds() }

func median(runs []child, of func(child) float64) float64 {
	values := make([]float64, len(runs))
	for i, c := range runs {
		values[i] = of(c)
	}
	slices.Sort(values)
	return values[len(values)/2]
}
