package main

import (
	"os"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// releasingMemory gives the server the allocator's variables for a memory limit, except those that the user has set.
func releasingMemory(server func(...string) mysqld.Command, limit uint64) func(...string) mysqld.Command {
	added := slices.DeleteFunc(mycnf.AllocatorVariables(limit), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		_, set := os.LookupEnv(name)
		return set
	})
	if len(added) == 0 {
		return server
	}
	return func(args ...string) mysqld.Command {
		c := server(args...)
		c.Env = append(os.Environ(), added...)
		return c
	}
}
