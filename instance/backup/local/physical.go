package local

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/protocol"
)

// account exists only in the restored copy. Its data has the passwords of a Cluster whose Secrets may be lost.
const account = "cnmsql_restored"

func (o *output) writePhysical(ctx context.Context, repo *repository.Repository, plan format.Plan) (Result, error) {
	dialect, err := flavor.DialectOf(flavor.Flavor(plan.Base.Server.Flavor))
	if err != nil {
		return Result{}, protocol.Failf(protocol.CauseUnknownFormat, "backup %s is of the flavor %q: use a newer plugin", plan.Base.ID, plan.Base.Server.Flavor)
	}
	password := randompassword.New()
	options, err := optionFile(plan.Base, dialect, password)
	if err != nil {
		return Result{}, err
	}
	data, err := o.mkdir("data")
	if err != nil {
		return Result{}, err
	}
	size, err := repository.Files(repo, plan.Base, pack.Cursor{}, o.progress.Start(protocol.StepRestoring, repository.StoredSize(plan.Base))).Unpack(ctx, data)
	if err := repository.CheckSize(plan.Base, size, err); err != nil {
		return Result{}, err
	}
	answer := search.Plan(plan)
	if answer.Transactions > 0 {
		if err := o.writeBinaryLogs(ctx, repo, plan); err != nil {
			return Result{}, fmt.Errorf("writing the binary logs: %w", err)
		}
	}
	name := flavor.Account(account, "localhost")
	statements := []string{"DROP USER IF EXISTS " + name, dialect.Recovery().Account(name, password), "GRANT ALL ON *.* TO " + name + " WITH GRANT OPTION"}
	if err := o.write("init.sql", strings.Join(statements, ";\n")+";\n"); err != nil {
		return Result{}, err
	}
	return Result{Plan: answer, Instructions: instructions(answer, plan.Base, dialect, plan.Warning())}, o.write("my.cnf", options)
}

// writeBinaryLogs writes exactly the transactions that lead from the base backup to the target.
func (o *output) writeBinaryLogs(ctx context.Context, repo *repository.Repository, plan format.Plan) error {
	dir, err := o.mkdir("binlog")
	if err != nil {
		return err
	}
	meter, files := o.progress.Start(protocol.StepReplaying, 0), 0
	b := repository.RelayBatcher{Prefix: filepath.Join(dir, "incomplete"), Emit: func(_ context.Context, full repository.RelayBatch) error {
		files++
		meter.Add(full.Size)
		return os.Rename(full.Path, filepath.Join(dir, fmt.Sprintf("binlog.%06d", files)))
	}}
	for i, part := range plan.Parts() {
		archive, b := repo, b
		if b.Left = part.End.Minus(part.Base.GTIDs); i > 0 {
			archive = repo.Sibling(part.ArchiveID)
		}
		err = meter.Resume(ctx, func() (bool, error) {
			before := b.Left
			err := b.Run(ctx, archive.Chunks(ctx, part.Spans, before))
			return !b.Left.Equal(before), err
		})
		if err != nil {
			return err
		}
		if !b.Left.IsEmpty() {
			return protocol.Failf(protocol.CauseObjectDamaged, "the archive lacks %d of the planned transactions; choose an earlier target", b.Left.Count())
		}
	}
	return nil
}

// plainValue needs no escapes in an option file.
var plainValue = regexp.MustCompile(`^[\w.,:;+\- ]*$`)

// optionFile has only relative paths, so that the directory can move, as into a container. The server resolves most of
// them in its data directory.
func optionFile(base format.Manifest, d *flavor.Dialect, password string) (string, error) {
	lines := []string{
		"[client]", "socket=data/mysql.sock", "user=" + account, "password=" + password, "max-allowed-packet=1G", "",
		"[mysqld]", "datadir=./data", "socket=mysql.sock", "pid-file=mysqld.pid", "init-file=../init.sql", `secure-file-priv=""`,
		"user=root # ignored unless root starts the server",
		"skip-networking", "loose-mysqlx=OFF", "skip-log-bin", "event-scheduler=OFF", "loose-gtid-mode=ON", "loose-enforce-gtid-consistency=ON",
		"# The data and its binary logs need these.",
	}
	replay := d.Replay()
	for _, option := range replay.Permissive {
		lines = append(lines, strings.TrimPrefix(option, "--"))
	}
	settings := mycnf.FixedOptions(base.Server.Options, nil)
	for name, value := range base.Settings {
		if slices.Contains(replay.Recorded, name) || name == replay.Engines && value != "" {
			settings[name] = value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if !plainValue.MatchString(settings[name]) {
			return "", protocol.Failf(protocol.CauseObjectDamaged, "the manifest of backup %s gives %s the value %q; use another backup", base.ID, name, settings[name])
		}
		lines = append(lines, fmt.Sprintf("loose-%s=%q", name, settings[name]))
	}
	return strings.Join(lines, "\n") + "\n", nil
}

func instructions(plan *protocol.PlanAnswer, base format.Manifest, d *flavor.Dialect, warning string) string {
	client, reader := d.Programs.Client+" --defaults-file=my.cnf", "mysqlbinlog"
	if d.IsMariaDB() {
		reader = "mariadb-binlog"
	}
	var replay string
	if plan.Transactions > 0 {
		// A pipe would succeed without the reader, which the official mysql image lacks.
		replay = fmt.Sprintf("Once it accepts connections, apply the binary logs, once. They end at %[1]s.\n"+
			"Until this command has succeeded, the data is not that of your target. If %[2]s is missing,\n"+
			"write replay.sql on a machine that has it.\n\n"+
			"    %[2]s --no-defaults binlog/binlog.* > replay.sql && %[3]s --binary-mode < replay.sql",
			plan.EndTime.UTC().Format(time.RFC3339Nano), reader, client)
	}
	var incomplete string
	if base.NotCopied != "" {
		incomplete = "Warning: " + base.NotCopied + ".\nApplying binary logs stops at a change of a missing row. A recovery into a Cluster skips those."
	}
	return paragraphs(
		incomplete,
		fmt.Sprintf("data is backup %s as of %s.\nIt needs %s %s or a later patch of that series, on Linux. Start the server in this directory:",
			plan.Base.ID, plan.Base.ConsistentAt.UTC().Format(time.RFC3339), base.Server.Flavor, base.Server.Version),
		"    "+d.Programs.Server+" --defaults-file=my.cnf &",
		replay,
		warning,
		"The server has no network and runs no scheduled events. Log in with the account that my.cnf has:",
		"    "+client,
	)
}
