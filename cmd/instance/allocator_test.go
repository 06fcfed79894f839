package main

import (
	"slices"
	"testing"

	"cnmsql.co/operator/instance/flavor"
)

func TestOnlyAServerUnderATightLimitReleasesMemoryAtOnce(t *testing.T) {
	releases := func(limit uint64) bool {
		return slices.Contains(releasingMemory(serverCommand(flavor.Default()), limit)().Env, releaseVariable+"true")
	}
	for limit, want := range map[uint64]bool{0: false, 768 << 20: true, 1 << 30: false} {
		if releases(limit) != want {
			t.Errorf("with a limit of %d: want %t", limit, want)
		}
	}
	if t.Setenv("TCMALLOC_AGGRESSIVE_DECOMMIT", "false"); releases(768 << 20) {
		t.Error("the user's value was replaced")
	}
}
