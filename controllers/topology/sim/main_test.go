package sim

import (
	"os"
	"runtime/debug"
	"testing"
)

// The live heap is small and the allocation rate is high.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	os.Exit(m.Run())
}
