package provision

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/internal/file"
	"cnmsql.co/operator/instance/mysqld"
)

// Initialise creates an empty server with its accounts, and returns once it is durable. It uses the data directory in
// the command's my.cnf, which must be empty. If ctx ends first, the server is killed and its files are unusable. The
// server is of the default flavor.
func Initialise(ctx context.Context, reaper *mysqld.Reaper, c mysqld.Command, dataDir string, a Accounts, log logr.Logger) error {
	return Plan{Reaper: reaper, Layout: Layout{Data: dataDir}, Log: log}.Initialise(ctx, c, a)
}

// Initialise is the function [Initialise] with the plan's Dialect, Reaper, Layout and Log.
func (p Plan) Initialise(ctx context.Context, c mysqld.Command, a Accounts) error {
	p.Dialect = p.Dialect.OrDefault()
	if err := a.validate(); err != nil {
		return err
	}
	run, script := p.runInitFile, strings.Join(a.statements(p.Dialect), ";\n")+";\n"
	if p.Dialect.DataTools() != nil {
		run = p.bootstrap
	}
	if err := run(ctx, c, script); err != nil {
		return fmt.Errorf("initializing the data directory: %w", err)
	}
	return flush(p.Layout.Data)
}

// runInitFile initializes a server that creates its system tables itself.
func (p Plan) runInitFile(ctx context.Context, c mysqld.Command, script string) error {
	secret, err := file.InMemory(script)
	if err != nil {
		return err
	}
	defer secret.Close()
	forget, err := loosen(&c)
	if err != nil {
		return err
	}
	defer forget()
	c.Args = slices.Concat(c.Args, p.Dialect.Programs.Initialize, []string{fmt.Sprintf("--init-file=/proc/self/fd/%d", 3+len(c.Files))})
	c.Files = append(slices.Clone(c.Files), secret)
	return p.runToEnd(ctx, c)
}

// runToEnd runs a server that exits by itself.
func (p Plan) runToEnd(ctx context.Context, c mysqld.Command) error {
	lines := mysqld.NewServerLogFor(p.Dialect, p.Log)
	c.Output = lines.Take
	process, err := p.Reaper.Start(c)
	if err != nil {
		return err
	}
	exit, err := process.Wait(ctx)
	if err != nil {
		_ = process.Kill()
		<-process.Gone()
		return context.Cause(ctx)
	}
	if exit.Code != 0 {
		return fmt.Errorf("%s: %w", exit, errors.New(orUnknown(lines.FirstError())))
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

func orUnknown(text string) string {
	if text == "" {
		return "mysqld logged no error"
	}
	return text
}
