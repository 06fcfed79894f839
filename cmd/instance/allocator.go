package main

import (
	"os"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/mysqld"
)

const (
	// releaseVariable makes tcmalloc, which some builds of MySQL use, return freed memory at once. Otherwise the server
	// stays as large as its largest statement made it.
	releaseVariable = "TCMALLOC_AGGRESSIVE_DECOMMIT="
	// tightLimit is the memory limit below which that is worth its page faults, in bytes.
	tightLimit = 1 << 30
)

// releasingMemory sets releaseVariable for a server under a tight memory limit, unless the user has set it.
func releasingMemory(server func(...string) mysqld.Command, limit uint64) func(...string) mysqld.Command {
	chosen := slices.ContainsFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, releaseVariable) })
	if chosen || limit == 0 || limit >= tightLimit {
		return server
	}
	return func(args ...string) mysqld.Command {
		c := server(args...)
		c.Env = append(os.Environ(), releaseVariable+"true")
		return c
	}
}
