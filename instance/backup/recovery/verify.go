package recovery

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// Verify restores the previous base backup, replays to the newest one and compares that one's checksums. It then
// replays to the end of the archive and runs the user's queries. If no archived logs lead from the previous base to the
// newest, it restores the newest. One long-term backup follows. Until adopted volumes have a new backup, it verifies
// their earlier archive.
func Verify(ctx context.Context, repo *repository.Repository, space scratch.Scratch, job protocol.VerifyJob, progress store.ReportProgress) (protocol.VerifyResult, error) {
	progress.Start(protocol.StepPlanning, 0)
	a, err := repo.Read(ctx)
	if err == nil {
		a, err = a.WithNewestBase(ctx)
	}
	repo, c := a.Repository, a.Content
	if err == nil && len(c.Bases) == 0 {
		_, err = c.Latest() // It names the cause, and needs no server.
	}
	if err != nil {
		return protocol.VerifyResult{}, err
	}
	w, err := space.Prepare(ctx, job.Server)
	if err != nil {
		return protocol.VerifyResult{}, err
	}
	plan, newest, err := planVerification(ctx, repo, repo.Opening(c, w.Server))
	if err != nil {
		return protocol.VerifyResult{}, err
	}
	if err := w.Server.Restores(plan.Base.Server); err != nil {
		return protocol.VerifyResult{}, err
	}
	v := verification{
		Restore: Restore{Repository: repo, Plan: plan, Host: w.Host, DataDir: w.DataDir, LogDir: w.LogDir, Progress: progress},
		newest:  newest, result: protocol.VerifyResult{BackupID: plan.Base.ID},
	}
	if err = v.run(ctx, job.SQL); err == nil && len(c.LongTerm) > 0 {
		err = v.longTerm(ctx, c, space, job)
	}
	return v.result, err
}

// planVerification plans a recovery to the latest point that passes through the newest base.
func planVerification(ctx context.Context, repo *repository.Repository, c format.Catalog) (plan format.Plan, newest format.Manifest, err error) {
	latest := protocol.Target{Kind: protocol.TargetLatest}
	if plan, err = repo.Plan(ctx, c, "", latest); err != nil {
		return plan, newest, err
	}
	// A recovery passes over a damaged backup. A verification is there to report it.
	for _, m := range plan.Skipped {
		if m.Fault.Cause != protocol.CauseIncompatibleServer {
			return plan, newest, m.Fault
		}
	}
	newest = plan.Base
	// The image or the key may have changed since an earlier base.
	bases := slices.DeleteFunc(c.Usable(), func(m format.Manifest) bool { return m.Fault != nil })
	for i := 1; i < len(bases); i++ {
		if bases[i].ID != newest.ID || !newest.GTIDs.Contains(bases[i-1].GTIDs) {
			continue
		}
		longer, err := repo.Plan(ctx, c, bases[i-1].ID, latest)
		switch cause := protocol.CauseOf(err); {
		case err == nil && longer.End.Equal(plan.End):
			return longer, newest, nil
		case err != nil && cause != protocol.CauseTargetInGap && cause != protocol.CauseWrongEncryptionKey:
			return plan, newest, err
		}
	}
	return plan, newest, nil
}

type verification struct {
	Restore
	newest format.Manifest
	result protocol.VerifyResult
}

func (v *verification) run(ctx context.Context, queries []string) error {
	if name := v.Plan.Base.Snapshot; name != "" {
		if err := snapshot.Volume(v.Host.Volume).Require(name); err != nil {
			return err
		}
	}
	if err := v.checkSpace(); err != nil {
		return err
	}
	// A snapshot has no parts, and its backup Job has opened it.
	if v.Plan.Base.ID != v.newest.ID && v.newest.Snapshot == "" {
		// A recovery would use the newest base, so its parts must be intact too.
		if err := v.checkFiles(ctx, v.newest); err != nil {
			return err
		}
	}
	started := time.Now()
	if err := v.Unpack(ctx); err != nil {
		return err
	}
	s, err := v.Start(ctx)
	if err != nil {
		return err
	}
	defer s.Kill()
	if err := v.Replay(ctx, s, v.newest.GTIDs); err != nil {
		return err
	}
	v.result.RecoveryTime = time.Since(started)
	if err := v.compare(ctx, s); err != nil {
		return err
	}
	started = time.Now()
	if err := v.Replay(ctx, s, v.Plan.End); err != nil {
		return err
	}
	v.result.RecoveryTime += time.Since(started)
	v.Progress.Start(protocol.StepChecking, 0)
	for i, query := range queries {
		if err := check(ctx, s.DB, query); err != nil {
			return protocol.Failf(protocol.CauseCheckFailed, "spec.backup.verification.sql[%d]: %v", i, s.Explain(ctx, err))
		}
	}
	return nil
}

// compare does nothing for a backup from before verification was configured.
func (v *verification) compare(ctx context.Context, s *Server) error {
	base := v.newest
	if base.Checksums == nil {
		return nil
	}
	v.Progress.Start(protocol.StepChecking, 0)
	var text []byte
	err := store.Retry(ctx, func() (err error) {
		text, err = repository.Checksums(ctx, v.Repository, base)
		return err
	})
	if err != nil {
		return fmt.Errorf("reading the checksums of backup %s: %w", base.ID, err)
	}
	var recorded Checksums
	if err := json.Unmarshal(text, &recorded); err != nil {
		return protocol.Failf(protocol.CauseObjectDamaged, "reading the checksums of backup %s: %v", base.ID, err)
	}
	restored, err := ReadChecksums(ctx, s.Server, v.Progress)
	if err != nil {
		return err
	}
	// Such a table has a checksum if it was converted to InnoDB since the previous base, which warned of it.
	for _, t := range s.incomplete {
		delete(restored, t.quoted())
		delete(recorded, t.quoted())
	}
	if err := restored.compare(recorded); err != nil {
		return fmt.Errorf("comparing the recovery from backup %s with backup %s: %w", v.Plan.Base.ID, base.ID, err)
	}
	v.result.Tables = len(recorded)
	return nil
}

// check runs a user's query. It fails on an error, without a row, and if the first value is NULL or 0.
func check(ctx context.Context, db *sql.DB, query string) error {
	rows, err := db.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	if !rows.Next() {
		if err := rows.Err(); err != nil {
			return err
		}
		return errors.New("the query returned no row")
	}
	values, err := sqlconn.Values(rows)
	if err != nil {
		return err
	}
	first := values[0]
	if !first.Valid {
		return errors.New("the query returned NULL")
	}
	if n, err := strconv.ParseFloat(first.String, 64); err == nil && n == 0 {
		return errors.New("the query returned 0")
	}
	// An error can follow the first row.
	return rows.Close()
}
