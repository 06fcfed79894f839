package reload

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"cnmsql.co/operator/instance/server/mysqld"
)

// listTimeout bounds one run of mysqld for a listing, which usually takes 100 ms.
const listTimeout = 30 * time.Second

// Program is the mysqld executable.
type Program struct {
	Reaper *mysqld.Reaper
	// Command runs it with arguments, of which the first is the option file.
	Command func(args ...string) mysqld.Command
	// ScratchDir is where it may create files. DataDir is the running server's, which it never sees.
	ScratchDir, DataDir string
}

// List returns how mysqld understands an option file.
func (p Program) List(ctx context.Context, text string) (Listing, error) {
	dir, err := os.MkdirTemp(p.ScratchDir, "listing-")
	if err != nil {
		return Listing{}, fmt.Errorf("listing the options of mysqld: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	output, err := p.help(ctx, dir, text)
	if err != nil {
		return Listing{}, fmt.Errorf("listing the options of mysqld: %w", err)
	}
	// Some defaults are paths in the data directory.
	return parseListing(strings.ReplaceAll(string(output), dir, p.DataDir))
}

func (p Program) help(ctx context.Context, dir, text string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	options := filepath.Join(dir, "listed.cnf")
	if err := os.WriteFile(options, []byte(text), 0o600); err != nil {
		return nil, err
	}
	// In a pipe shared with standard error, a warning could land in the middle of a value.
	out, err := os.Create(filepath.Join(dir, "listing.txt"))
	if err != nil {
		return nil, err
	}
	defer out.Close()
	command := p.Command("--defaults-file="+options, "--verbose", "--help",
		"--datadir="+dir, "--log-bin="+dir+"/binlog", "--log-bin-index="+dir+"/binlog.index")
	command.Stdout = out
	process, err := p.Reaper.Start(command)
	if err != nil {
		return nil, err
	}
	exit, err := process.Wait(ctx)
	if err != nil {
		return nil, errors.Join(err, process.Kill())
	}
	if exit.Code != 0 {
		return nil, errors.New(exit.String())
	}
	return os.ReadFile(out.Name())
}
