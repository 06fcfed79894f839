package main

import (
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestOnlyAServerUnderATightLimitReleasesMemoryAtOnce(t *testing.T) {
	for _, variable := range []string{"TCMALLOC_AGGRESSIVE_DECOMMIT=true", "MALLOC_MMAP_THRESHOLD_=1048576"} {
		isSet := func(limit uint64) bool {
			return slices.Contains(releasingMemory(serverCommand(flavor.Default()), limit)().Env, variable)
		}
		for limit, want := range map[uint64]bool{0: false, 768 << 20: true, 1 << 30: true, 2 << 30: false} {
			if isSet(limit) != want {
				t.Errorf("with a limit of %d, the server has %s: %t, want %t", limit, variable, !want, want)
			}
		}
		name, _, _ := strings.Cut(variable, "=")
		if t.Setenv(name, "0"); isSet(768 << 20) {
			t.Errorf("the user's value of %s was replaced", name)
		}
	}
}
