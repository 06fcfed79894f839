package local

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/logical"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

type writeFunc func(p []byte) (int, error)

func (f writeFunc) Write(p []byte) (int, error) { return f(p) }

func (o *output) writeLogical(ctx context.Context, request protocol.Recovery) (Result, error) {
	repo, err := repository.ResolveLogical(ctx, request)
	if err != nil {
		return Result{}, err
	}
	m, err := logical.Find(ctx, repo, request.BackupID)
	if err != nil {
		return Result{}, err
	}
	meter := o.progress.Start(protocol.StepRestoring, m.DataSize)
	contents, err := logical.ReadContents(ctx, repo, m, meter)
	if err != nil {
		return Result{}, err
	}
	dialect, _ := flavor.DialectOf(flavor.Flavor(m.Server.Flavor))
	commands := "Create the accounts that its views and stored programs name as definers. Then load the files in this order,\n" +
		"with your server's connection options:\n"
	var loads []string
	for _, name := range []format.LogicalFile{format.SchemaScript, format.RowScript, format.ObjectScript} {
		err := o.fill(string(name), func(f *os.File) error {
			return logical.Copy(ctx, repo, m, name, writeFunc(func(p []byte) (int, error) {
				meter.Add(int64(len(p)))
				return f.Write(p)
			}), meter)
		})
		if err != nil {
			return Result{}, fmt.Errorf("writing %s of backup %s: %w", name, m.ID, err)
		}
		loads = append(loads, fmt.Sprintf("\n    %s --comments --max-allowed-packet=1G < %s", dialect.OrDefault().Programs.Client, name))
	}
	commands += strings.Join(loads, " &&")
	var warnings string
	for _, warning := range contents.Warnings {
		warnings += "\n- " + warning
	}
	if warnings != "" {
		warnings = "Warnings:\n" + warnings
	}
	about := fmt.Sprintf("This is the logical backup %s of %s, as of %s.\nIt has no accounts.", m.ID, logical.Server(m), m.ConsistentAt.UTC().Format(time.RFC3339))
	return Result{Instructions: paragraphs(about, commands, warnings)}, nil
}
