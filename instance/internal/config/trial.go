package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/mysqld"
)

// trialTime bounds a trial. It takes a server some 50 ms.
const trialTime = 30 * time.Second

// trial is what the server's program said of a my.cnf that it does not run with yet.
type trial struct {
	of      string // the my.cnf's hash; empty when none was tried
	refused string // why no server would start with it; empty where the program has no objection
	runs    bool
}

// tryLocked asks the program in the image whether it would start with this my.cnf, unless it is being asked of another, or no
// server was started yet: so nobody need take a server away to find that out. It returns at once. c.mu is held.
//
// The program reads its options and ends (flavor.Programs.Validate): values that only the data show to be wrong are not found.
func (c *Configurer) tryLocked(text string) {
	if c.now.Running == "" || c.trial.runs {
		return
	}
	c.trial = trial{runs: true}
	go func() {
		refused, err := c.try(context.Background(), text)
		if err != nil {
			c.Log.Error(err, "cannot validate the new configuration in advance")
		}
		c.mu.Lock()
		c.trial = trial{of: hash(text), refused: refused}
		c.version = "" // what is wanted is judged again: it may be something else by now
		c.mu.Unlock()
		c.Changed()
	}()
}

// refusal is an error when the program in the image would not start with this my.cnf, or cannot be asked.
func (c *Configurer) refusal(ctx context.Context, text string) error {
	refused, err := c.try(ctx, text)
	if err == nil && refused != "" {
		err = fmt.Errorf("mysqld rejected the configuration: %s", refused)
	}
	return err
}

// try is why the program in the image would not start with this my.cnf; empty when it would.
func (c *Configurer) try(ctx context.Context, text string) (refused string, err error) {
	ctx, cancel := context.WithTimeout(ctx, trialTime)
	defer cancel()
	f, err := os.CreateTemp(c.Paths.Run, "wanted-*.cnf")
	if err != nil {
		return "", fmt.Errorf("writing the configuration to validate: %w", err)
	}
	defer func() { _ = os.Remove(f.Name()) }()
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Close()); err != nil {
		return "", fmt.Errorf("writing the configuration to validate: %w", err)
	}
	programs := c.Dialect.OrDefault().Programs
	args := append([]string{"--defaults-file=" + f.Name()}, programs.Validate...)
	if programs.ValidateByHelp {
		dir, err := os.MkdirTemp(c.Paths.Run, "wanted-")
		if err != nil {
			return "", fmt.Errorf("creating a directory to validate the configuration in: %w", err)
		}
		defer func() { _ = os.RemoveAll(dir) }()
		args = append(args, "--datadir="+dir, "--log-bin="+dir+"/binlog", "--log-bin-index="+dir+"/binlog.index")
	}
	exit, lines, err := c.ask(ctx, args...)
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", programs.Server, strings.Join(programs.Validate, " "), err)
	}
	if exit.Code == 0 && !programs.ValidateByHelp {
		return "", nil
	}
	log, last := mysqld.NewServerLogFor(c.Dialect, logr.Discard()), ""
	for _, line := range lines {
		log.Take(line)
		// The help text may follow a message that has no level, only the program's name.
		if !programs.ValidateByHelp || strings.Contains(line, programs.Server+": ") {
			last = line
		}
	}
	if exit.Code == 0 {
		return log.FirstError(), nil
	}
	return cmp.Or(log.FirstError(), last, exit.String()), nil
}
