package querylog

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	. "github.com/onsi/gomega"
)

func TestRestartedManagerContinuesWhereItStopped(t *testing.T) {
	f := newFixture(t)
	f.write(strings.Replace(executed("DO 1"), "SET ", "use shop;\nSET ", 1))
	f.settle()
	f.write(executed("DO 2"))
	f.Expect(os.Rename(f.slow.path, f.slow.path+rotatingSuffix)).To(Succeed())
	f.write(executed("DO 3"))
	f.restart()
	f.settle()
	f.write(executed("DO 4"))
	f.restart()
	got := f.settle()
	f.Expect(got.statements).To(Equal([]string{"DO 1", "DO 2", "DO 3", "DO 4"}))
	f.Expect(got.queries).To(HaveEach(HaveField("Database", "shop")))
	f.Expect(f.slow.path + rotatingSuffix).NotTo(BeAnExistingFile())
}

func TestLargeOldFileIsSkippedAndKeptUntilItGrows(t *testing.T) {
	f := newFixture(t)
	f.maxSize = 1000
	f.write(strings.Repeat(executed("DO 1"), 10_000))
	size, _ := sizeOf(f.slow.path)
	f.Expect(f.settle().dropped.Bytes).To(Equal(size))
	f.Expect(f.slow.size).To(Equal(size))
	f.write(executed("DO 2"))
	f.Expect(f.settle().statements).To(Equal([]string{"DO 2"}))
	f.Expect(f.slow.size).To(BeEquivalentTo(len(banner)))
	f.Expect(f.slow.path + previousSuffix).NotTo(BeAnExistingFile())
}

func TestFloodIsCountedAndHidesNoSlowerQuery(t *testing.T) {
	f := newFixture(t)
	f.settle()
	const entries = 10_000
	flood := strings.Repeat(executed("DO 1"), entries)
	for range 2 {
		f.write(flood)
		f.slow.shipper.out.began = time.Now()
		f.pass(t.Context())
	}
	f.write(flood + logEntry(time.Now(), 3, 1, "DO SLEEP(3)") + flood)
	got := f.settle()
	f.Expect(got.total()).To(Equal(4*entries + 1))
	f.Expect(len(got.queries)).To(BeNumerically("<", entries/2))
	f.Expect(got.statements).To(ContainElement("DO SLEEP(3)"))
}

func BenchmarkFloodOfTenThousandEntries(b *testing.B) {
	f := newFixture(b)
	f.settle()
	flood := strings.Repeat(executed("DO 1"), 10_000)
	b.ReportAllocs()
	for b.Loop() {
		f.write(flood)
		f.slow.shipper.out.began = time.Now()
		f.pass(b.Context())
	}
}

func TestBlockedOutputStopsNeitherRotationNorTheLogger(t *testing.T) {
	f := newFixture(t)
	r, w, err := os.Pipe()
	f.Expect(err).NotTo(HaveOccurred())
	defer r.Close()
	f.maxSize, f.slow.shipper.out.file = 200<<10, w
	for range 6 {
		f.write(strings.Repeat(executed(strings.Repeat(`"`, 2*maxStatement)), 10))
		f.pass(t.Context())
		size, _ := sizeOf(f.slow.path)
		f.Expect(size).To(BeNumerically("<", f.maxSize))
	}
	f.Expect(f.slow.shipper.out.unread()).To(BeNumerically("<", 32<<10), "half of the pipe is left to the logger")
	f.Expect(w.Close()).To(Succeed())
	piped, err := io.ReadAll(r)
	f.Expect(err).NotTo(HaveOccurred())
	f.restart()
	f.Expect(f.parse(piped).total() + f.settle().total()).To(Equal(60))
}

func TestSpaceIsFreedWhileTheServerCannotReopenTheFile(t *testing.T) {
	f := newFixture(t)
	f.maxSize = 10 << 10
	f.o.Execute = func(context.Context, string) error { return errors.New("too many connections") }
	for range 10 {
		f.write(strings.Repeat(executed("DO 1"), 1000))
		f.pass(t.Context())
	}
	f.Expect(f.settle().total()).To(Equal(10_000))
	var info syscall.Stat_t
	f.Expect(syscall.Stat(f.slow.path+rotatingSuffix, &info)).To(Succeed())
	f.Expect(info.Blocks * 512).To(BeNumerically("<", info.Size/10))
}

func TestDeletedFileIsReopened(t *testing.T) {
	f := newFixture(t)
	f.write(executed("DO 1"))
	f.settle()
	f.Expect(os.Remove(f.slow.path)).To(Succeed())
	f.settle()
	f.write(executed("DO 2"))
	f.Expect(f.settle().statements).To(Equal([]string{"DO 1", "DO 2"}))
}

func TestNamedFileIsLeftAlone(t *testing.T) {
	f := newFixture(t)
	f.maxSize, f.o.Named = 200, func(path string) bool { return path == f.slow.path }
	f.settle()
	f.write(executed("DO 1"))
	f.Expect(f.settle()).To(BeZero())
	f.Expect(os.ReadFile(f.slow.path)).To(ContainSubstring("DO 1"))
}
