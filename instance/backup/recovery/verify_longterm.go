package recovery

import (
	"context"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/internal/protocol"
)

// longTerm requires the objects and the key of every long-term backup, and restores the one whose turn it is.
func (v *verification) longTerm(ctx context.Context, c format.Catalog, space scratch.Scratch, job protocol.VerifyJob) error {
	// Retention may have run since the verification began.
	if _, err := v.Repository.Refresh(ctx, &c); err != nil {
		return err
	}
	held, err := repository.InspectLongTerm(ctx, v.Repository, c)
	if err != nil {
		return err
	}
	if faults := repository.LongTermFaults(held); len(faults) > 0 {
		return faults[0]
	}
	id := c.LongTerm.Next(job.LastLongTerm)
	if id == "" {
		return nil
	}
	plan, err := v.Repository.Plan(ctx, c, id, protocol.Target{Kind: protocol.TargetImmediate})
	if protocol.CauseOf(err) == protocol.CauseTargetDisowned {
		return nil // The next retention run replaces it.
	}
	if v.result.LongTermID = id; err == nil {
		v.result.LongTermRestored, err = v.alone(ctx, plan, space, job.Server)
	}
	if err != nil {
		return repository.LongTermError(id, err)
	}
	return nil
}

// alone restores a backup and compares its checksums. The user's queries are for today's schema, so they do not run. If
// this server cannot open the backup, it only reads all of its files.
func (v *verification) alone(ctx context.Context, plan format.Plan, space scratch.Scratch, settings protocol.ServerSettings) (restored bool, err error) {
	w, err := space.Prepare(ctx, settings)
	if err != nil {
		return false, err
	}
	if w.Server.Restores(plan.Base.Server) != nil {
		return false, v.checkFiles(ctx, plan.Base)
	}
	one := verification{Restore: v.Restore, newest: plan.Base}
	one.Plan = plan
	return true, one.run(ctx, nil)
}

func (v *verification) checkFiles(ctx context.Context, m format.Manifest) error {
	size, err := repository.Files(v.Repository, m, pack.Cursor{}, v.Progress.Start(protocol.StepChecking, repository.StoredSize(m))).Check(ctx)
	return repository.CheckSize(m, size, err)
}
