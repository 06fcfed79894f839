package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysqld"
)

// trialTime bounds the validation of a my.cnf, which usually takes about 50 ms.
const trialTime = 30 * time.Second

// trialPause is the time between two attempts of a validation that cannot run.
const trialPause = 3 * time.Second

// trial is the result of validating a my.cnf that the server does not run with yet.
type trial struct {
	of      string // the hash of the my.cnf; empty if none was validated
	refused string // why mysqld rejects it; empty if it is accepted
	runs    bool
	// libraries are those that were looked for.
	libraries []string
}

// tryLocked starts validating a my.cnf in the background, so that a bad one is found without restarting a server. It
// does nothing while another validation runs, or before the first start of the server. c.mu is held.
//
// mysqld only parses its options and exits (flavor.Programs.Validate), so a value that conflicts with the data is not
// detected.
func (c *Configurer) tryLocked(text string, libraries []string) {
	if c.now.Running == "" || c.trial.runs {
		return
	}
	c.trial = trial{runs: true}
	go func() {
		refused, err := c.try(context.Background(), text)
		if err == nil && refused == "" {
			refused, err = c.missingLibrary(context.Background(), libraries)
		}
		result := trial{of: hash(text), refused: refused, libraries: libraries}
		if err != nil {
			// Without a result, the spec is not reported as checked, and the next evaluation tries again.
			c.Log.Error(err, "cannot validate the new configuration in advance")
			result = trial{}
			time.Sleep(trialPause)
		}
		c.mu.Lock()
		c.trial = result
		c.version = "" // evaluate the Cluster again: it may have changed meanwhile
		c.mu.Unlock()
		c.Changed()
	}()
}

// refusal returns an error if mysqld rejects this my.cnf, or the validation cannot run.
func (c *Configurer) refusal(ctx context.Context, text string) error {
	refused, err := c.try(ctx, text)
	if err == nil && refused != "" {
		err = fmt.Errorf("mysqld rejected the configuration: %s", refused)
	}
	return err
}

// try returns why mysqld rejects this my.cnf, or "" if it accepts it.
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
	exit, lines, err := c.runBinary(ctx, args...)
	if err == nil && exit.Signal == syscall.SIGKILL {
		err = errors.New(exit.String())
	}
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", programs.Server, strings.Join(programs.Validate, " "), err)
	}
	if exit.Code == 0 && !programs.ValidateByHelp {
		return "", nil
	}
	log, last := mysqld.NewServerLog(c.Dialect, logr.Discard()), ""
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
