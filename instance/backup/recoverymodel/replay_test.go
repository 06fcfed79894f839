package recoverymodel

import (
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const engineClause = " ENGINE="

// settings are server variables by name.
type settings map[string]string

// execute returns the effect of a statement in a session without NO_ENGINE_SUBSTITUTION.
func execute(statement string, s settings) string {
	name, engine, creates := strings.Cut(strings.TrimSpace(statement), engineClause)
	switch {
	case !creates:
		return name + " "
	case s["enforce_storage_engine"] != "":
		engine = s["enforce_storage_engine"]
	case slices.Contains(strings.Split(s["disabled_storage_engines"], ","), engine):
		engine = "InnoDB"
	}
	return name + ":" + engine + " "
}

func (w *world) sourceSettings() settings {
	if w.mariadb {
		return settings{"enforce_storage_engine": "InnoDB"}
	}
	return settings{"disabled_storage_engines": "MyISAM,MEMORY"}
}

// replaySettings are those of the server that replays, by the shipped tables. The recovering Cluster may allow all engines.
func (w *world) replaySettings(base format.Manifest) settings {
	rules := w.dialect.Replay()
	s := settings{rules.Engines: rules.Restrict(base.Settings[rules.Engines], pick(w, "", w.sourceSettings()[rules.Engines]))}
	for _, option := range slices.Concat(w.dialect.Recovery().Isolate, rules.Permissive) {
		name, value, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(option, "--"), "loose-"), "=")
		s[strings.ReplaceAll(name, "-", "_")] = value
	}
	return s
}

// recovered is the server at the end of a recovery.
type recovered struct {
	plan     format.Plan
	data     string
	executed gtid.Set
}

// recover does what package recovery does, with the primary's version and the Secret's present key.
func (w *world) recover(request protocol.Recovery) (r recovered, err error) {
	release := w.production.primary.release
	if request.Snapshots != elsewhere {
		request.Snapshots = w.snapshotNames()
	}
	var repo *repository.Repository
	if repo, r.plan, err = repository.ResolveIn(w.ctx, w.bucket, w.codec(w.key), request, w.software(release)); err != nil {
		return r, err
	}
	return w.carryOut(repo, r.plan, request.Snapshots)
}

// carryOut restores the base of a plan, and replays its binary logs.
func (w *world) carryOut(repo *repository.Repository, plan format.Plan, snapshots protocol.SnapshotNames) (r recovered, err error) {
	r.plan = plan
	base, release := plan.Base, w.production.primary.release
	if i := slices.IndexFunc(w.backups, func(b *backup) bool { return b.manifest.ID == base.ID }); i >= 0 && !release.opens(w.backups[i].release) {
		return r, fmt.Errorf("the server cannot open backup %s of version %s", base.ID, base.Server.Version)
	}
	parts := w.snapshotContent(base, snapshots)
	for n, p := range base.Parts {
		content, err := repo.Part(w.ctx, nil, base.ID, n, p)
		if err != nil {
			return r, err
		}
		parts = append(parts, string(content))
	}
	if r.data, err = w.merged(repo, base, parts[0]); err != nil {
		return r, err
	}
	r.executed = must(gtid.ParseAny(strings.TrimPrefix(parts[1], "executed ")))
	if err := r.requireExecuted(base.GTIDs); err != nil {
		return r, err
	}
	if err := w.replay(repo, &r); err != nil {
		return r, err
	}
	for _, next := range r.plan.Continuations {
		r.plan.Spans, r.plan.End = next.Spans, next.End
		if err := w.replay(repo.Sibling(next.ArchiveID), &r); err != nil {
			return r, err
		}
	}
	return r, r.requireExecuted(r.plan.End)
}

func (r *recovered) requireExecuted(want gtid.Set) error {
	if !format.LineNumbers(r.executed).Equal(format.LineNumbers(want)) {
		return fmt.Errorf("the server has %s, and the plan expects %s", r.executed, format.PositionText(want))
	}
	return nil
}

func (w *world) replay(repo *repository.Repository, r *recovered) error {
	left := r.plan.End.Minus(format.LineOf(r.plan.End).Select(r.executed))
	if left.IsEmpty() {
		return nil
	}
	settings := w.replaySettings(r.plan.Base)
	var events []byte
	for e, err := range repo.Chunks(w.ctx, r.plan.Spans, left) {
		if err != nil {
			return err
		}
		if e.Chunk.Continued != (len(events) > 0) {
			return fmt.Errorf("chunk %s does not continue the one before it", format.ChunkKey(e.Chunk.Writer, e.Chunk.Number))
		}
		if events = append(events, e.Data...); !e.Chunk.Partial.IsEmpty() {
			continue
		}
		line := format.LineOf(e.Chunk.GTIDs)
		err := decode(events, func(id transactionID, statement string) {
			if one := line.Last(id.set()); left.Contains(one) && !e.Skip.Contains(one) {
				r.data, r.executed, left = r.data+execute(statement, settings), id.after(r.executed), left.Minus(one)
			}
		})
		if events = nil; err != nil {
			return err
		}
	}
	return nil
}
