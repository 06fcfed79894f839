package recoverymodel

import (
	"flag"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"

	"cnmsql.co/operator/instance/backup/store"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the seed of the first history")
	histories = flag.Uint64("histories", 500, "how many histories to run")
	failures  = flag.Int("failures", 1, "how many failing histories to print before stopping")
	failovers = flag.Bool("failovers", false, "concentrate on failovers and reused GTIDs")
	without   = flag.String("without", "", "the names of actions to leave out")
)

// historiesPerBubble keeps the fake clock within the 32-bit timestamps of the binary log.
const historiesPerBubble = 250

func newHost(t *testing.T) *host {
	t.Helper()
	root, err := os.MkdirTemp("/dev/shm", "recoverymodel")
	if err != nil {
		root = t.TempDir()
	}
	// With one thread, a round and its check of the store interleave in the same way in each run.
	threads, percent := runtime.GOMAXPROCS(1), debug.SetGCPercent(400)
	t.Cleanup(func() {
		runtime.GOMAXPROCS(threads)
		debug.SetGCPercent(percent)
		check(os.RemoveAll(root))
	})
	return &host{root: root, directories: map[string]*directory{}, codecs: map[string]*store.Codec{}}
}

func bubble(t *testing.T, f func()) {
	t.Helper()
	// Pooled zstd coders have channels, which must not pass from one bubble to the next. Two collections empty a pool.
	defer runtime.GC()
	defer runtime.GC()
	synctest.Test(t, func(*testing.T) { f() })
}

// searchHistories runs the histories from seed up to end, and returns the first that fails.
func searchHistories(t *testing.T, host *host, seed, end uint64) (h history, found *violation) {
	t.Helper()
	for seed < end && found == nil {
		bubble(t, func() {
			for first, last := seed, min(seed+historiesPerBubble, end); seed < last && found == nil; seed++ {
				if h = newHistory(seed); h.spansYears() && seed != first {
					return
				}
				found = h.run(host, nil)
			}
		})
	}
	return h, found
}

func TestRandomHistoriesRecoverWhatWasCommitted(t *testing.T) {
	host, end := newHost(t), *firstSeed+*histories
	for seed, left := *firstSeed, *failures; left > 0; left-- {
		h, v := searchHistories(t, host, seed, end)
		if v == nil {
			return
		}
		var trace strings.Builder
		h = h.minimize(t, host, v.code)
		bubble(t, func() {
			if again := h.run(host, &trace); again != nil {
				v = again
			}
		})
		t.Errorf("%s: %s\n%s%s\nrepeat it with: make sim-recovery SEED=%d HISTORIES=1 FAILOVERS=%t", h, v.code, &trace, v.message, h.seed, *failovers)
		seed = h.seed + 1
	}
}

func TestRareHistoriesGiveNoOtherData(t *testing.T) {
	host := newHost(t)
	for seed, what := range map[uint64]string{
		28147: "a commit dated a year ahead makes the archiver doubt a backup, and the store fails before any upload",
		82084: "a backupID from after a rollback of the volume, with a targetTime before it",
	} {
		if _, v := searchHistories(t, host, seed, seed+1); v != nil {
			t.Errorf("%s: %s: %s", what, v.code, v.message)
		}
	}
}
