package main

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"github.com/go-logr/logr"
	"go.uber.org/zap/zapcore"

	"cnmsql.co/operator/cmd/internal/program"
	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/instance/backup/job"
	"cnmsql.co/operator/instance/manager"
	"cnmsql.co/operator/internal/protocol"
)

// task is a subcommand that runs until it is done or its context ends.
type task func(context.Context, logr.Logger) error

// backupTask is the backup subcommand with these arguments; nil if there is none.
func backupTask(args []string, out io.Writer) task {
	switch strings.Join(args, " ") {
	case "archive":
		return archiver.RunProcess
	case "archive --read":
		return manager.RunArchiveReader
	case "job":
		return func(ctx context.Context, log logr.Logger) error {
			d, err := dialect(os.Getenv)
			if err != nil {
				return err
			}
			// Without either variable, the memory is unknown.
			memory, _ := strconv.ParseInt(cmp.Or(os.Getenv("CNMSQL_MEMORY_LIMIT"), os.Getenv("CNMSQL_MEMORY_REQUEST")), 10, 64)
			server := releasingMemory(serverCommand(d), uint64(max(memory, 0)))
			return job.Run(ctx, job.Options{Mysqld: server, Log: log, Memory: memory, ScratchGrows: os.Getenv("CNMSQL_SCRATCH_GROWS") != ""})
		}
	case "query":
		return func(ctx context.Context, _ logr.Logger) error { return job.RunQuery(ctx, os.Stdin, out) }
	case protocol.ErrantLogCommand:
		return func(ctx context.Context, _ logr.Logger) error {
			return manager.RunErrantExport(ctx, containerPaths(), os.Stdin, out)
		}
	case "store":
		return func(ctx context.Context, log logr.Logger) error { return job.ServeVolume(ctx, false, log) }
	case "store --read-only":
		return func(ctx context.Context, log logr.Logger) error { return job.ServeVolume(ctx, true, log) }
	}
	return nil
}

// run ends the task's context on SIGTERM or SIGINT.
func (t task) run(out io.Writer) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	level, _ := zapcore.ParseLevel(os.Getenv("CNMSQL_LOG_LEVEL")) // An unknown level is info.
	return t(ctx, program.Logger(level, out))
}
