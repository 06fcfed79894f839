package main

import (
	"context"
	"io"
	"os"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/provision/imagecheck"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

func tryImage(ctx context.Context, _ logr.Logger) error {
	d, err := dialect(os.Getenv)
	if err != nil {
		return err
	}
	return imagecheck.Run(ctx, imagecheck.Options{Dialect: d, Mysqld: serverCommand(d), RequestFile: protocol.TrialFile, ResultFile: protocol.TrialResultFile})
}

func rehearse(out io.Writer) task {
	return func(ctx context.Context, _ logr.Logger) error {
		d, err := dialect(os.Getenv)
		if err != nil {
			return err
		}
		reaper := mysqld.NewReaper(logr.Discard())
		defer reaper.Close()
		o := imagecheck.Options{Dialect: d, Mysqld: serverCommand(d), RequestFile: protocol.TrialFile, ResultFile: protocol.TrialResultFile}
		return imagecheck.Rehearse(ctx, o, reaper, rehearsal.Dir, out)
	}
}
