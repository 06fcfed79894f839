package tempserver

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/server/mysqld"
)

// Initialise creates the system tables in the command's data directory, which must be empty, and runs InitSQL. The data
// is durable only after a sync of the volume. If ctx ends first, the server is killed and its files are unusable.
func Initialise(ctx context.Context, o Options) error {
	o.Dialect = o.Dialect.OrDefault()
	run := runInitFile
	if o.Dialect.IsMariaDB() {
		run = bootstrap
	}
	if err := run(ctx, o); err != nil {
		return fmt.Errorf("initializing the data directory: %w", err)
	}
	return nil
}

// runInitFile initializes a server that creates its system tables itself.
func runInitFile(ctx context.Context, o Options) error {
	forget, err := loosen(&o.Command)
	if err != nil {
		return err
	}
	defer forget()
	o.Args = slices.Concat(o.Args, o.Dialect.Programs.Initialize)
	return runToEnd(ctx, o)
}

// runToEnd runs a server that exits by itself.
func runToEnd(ctx context.Context, o Options) error {
	s, err := Start(o)
	if err != nil {
		return err
	}
	exit, err := s.process.Wait(ctx)
	if err != nil {
		s.Kill()
		return context.Cause(ctx)
	}
	if exit.Code != 0 {
		return &ExitError{Exit: exit, Logged: s.FirstError()}
	}
	return nil
}

// loosen makes the command read a copy of its option file in which unknown options are not errors. mysqld loads no
// plugins while it initializes, so it does not know their options. The returned function removes the copy.
func loosen(c *mysqld.Command) (func(), error) {
	const option = "--defaults-file="
	i := slices.IndexFunc(c.Args, func(a string) bool { return strings.HasPrefix(a, option) })
	if i < 0 {
		return func() {}, nil
	}
	path := strings.TrimPrefix(c.Args[i], option)
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading the option file: %w", err)
	}
	lines := strings.Split(string(b), "\n")
	for i, l := range lines {
		l = strings.TrimSpace(l)
		switch {
		case strings.HasPrefix(l, "group_replication_"):
			lines[i] = "" // each would be logged as unknown
		case l != "" && !strings.ContainsAny(l[:1], "#;[!") && !strings.HasPrefix(strings.ToLower(l), "loose"):
			lines[i] = "loose_" + l
		}
	}
	loose := path + ".initialise"
	if err := os.WriteFile(loose, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		return nil, fmt.Errorf("writing the option file for initialization: %w", err)
	}
	c.Args = slices.Clone(c.Args)
	c.Args[i] = option + loose
	return func() { _ = os.Remove(loose) }, nil
}
