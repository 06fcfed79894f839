package main

import (
	"context"
	"os"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/trial"
)

func tryImage(ctx context.Context, _ logr.Logger) error {
	d, err := dialect(os.Getenv)
	if err != nil {
		return err
	}
	return trial.Run(ctx, trial.Options{Dialect: d, Mysqld: serverCommand(d), RequestFile: protocol.TrialFile, ResultFile: protocol.TrialResultFile})
}
