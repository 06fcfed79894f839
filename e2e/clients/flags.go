package main

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

// flags are the command's options.
type flags struct {
	parts  []part
	flavor framework.Flavor
	limit  time.Duration

	runs, switchovers, failovers, queries, rounds, idle, streamMiB int
}

func parseFlags(args []string) (f flags, err error) {
	var names []string
	for _, p := range parts {
		names = append(names, p.name)
	}
	set := flag.NewFlagSet("bench-clients", flag.ExitOnError)
	chosen := set.String("parts", strings.Join(names, ","), "the `parts` to run, in this order")
	flavor := set.String("flavor", "mysql", "the kind of server: mysql or mariadb")
	series := set.String("mariadb-version", framework.NewestMariaDB, "the `series` of MariaDB")
	mysqlSeries := set.String("mysql-version", "", "an older `series` of MySQL: 8.0 or 8.4")
	set.IntVar(&f.runs, "runs", 3, "timeouts: how often the primary's node is lost")
	set.DurationVar(&f.limit, "limit", 15*time.Second, "timeouts: how long to wait for the clients with default settings")
	set.IntVar(&f.switchovers, "switchovers", 20, "planned: the number of switchovers")
	set.IntVar(&f.failovers, "failovers", 1, "kill, node: how often the fault is injected")
	set.IntVar(&f.queries, "queries", 20_000, "cpu: queries of each side in a round")
	set.IntVar(&f.rounds, "rounds", 3, "cpu: the number of rounds")
	set.IntVar(&f.idle, "idle", 1000, "idle: the number of connections")
	set.IntVar(&f.streamMiB, "stream-mib", 1024, "stream: the result's size in MiB")
	if err := set.Parse(args); err != nil {
		return f, err
	}
	if f.limit <= 0 || min(f.runs, f.switchovers, f.failovers, f.queries, f.rounds, f.idle, f.streamMiB) < 1 {
		return f, errors.New("-runs, -limit, -switchovers, -failovers, -queries, -rounds, -idle and -stream-mib must be positive")
	}
	list := strings.Split(*chosen, ",")
	for i, name := range list {
		n := slices.Index(names, name)
		if n < 0 || slices.Contains(list[:i], name) {
			return f, fmt.Errorf("-parts has the unknown or repeated part %q: choose from %s", name, strings.Join(names, ","))
		}
		f.parts = append(f.parts, parts[n])
	}
	f.flavor, err = framework.ParseFlavor(*flavor, *series, *mysqlSeries)
	return f, err
}
