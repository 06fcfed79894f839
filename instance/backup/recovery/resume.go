package recovery

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

const (
	// checkpointFile is in the data directory, so that a version that does not know it wipes it with the data.
	checkpointFile = "cnmsql_restore.json"
	// checkpointEvery is the most download time that a crash costs.
	checkpointEvery = 15 * time.Second
	// lingerTime is how long a statement may run after an interruption, and suspendTime bounds Suspend.
	lingerTime  = 5 * time.Second
	suspendTime = time.Minute
)

// checkpoint is how far an interrupted recovery got.
type checkpoint struct {
	// Base identifies the content of the base backup.
	Base     string      `json:"base"`
	Unpacked pack.Cursor `json:"unpacked"`
	// Replayed is set if a server was shut down cleanly during the replay.
	Replayed *replayed `json:"replayed,omitempty"`
}

// replayed is the state of a suspended replay, and the plan that led to it.
type replayed struct {
	Executed gtid.Set      `json:"executed"`
	End      gtid.Set      `json:"end"`
	Spans    []format.Span `json:"spans"`
}

// continuedBy reports whether a plan replays the same transactions from the same chunks, and perhaps more. The latest
// point moves on while the source is running. Equal GTIDs are not enough, because they can be reused.
func (p *replayed) continuedBy(plan format.Plan) bool {
	same := func(before, now format.Span) bool {
		return before.Writer == now.Writer && before.First == now.First && before.Last <= now.Last && before.Dead.Equal(now.Dead)
	}
	return plan.End.Contains(p.End) && len(p.Spans) <= len(plan.Spans) && slices.EqualFunc(p.Spans, plan.Spans[:len(p.Spans)], same)
}

func fingerprint(plan format.Plan) string {
	parts := plan.Base.Parts
	if full := plan.Base.Base; full != nil {
		parts = slices.Concat(parts, full.Parts)
	}
	sum := sha256.New()
	sum.Write([]byte(plan.ArchiveID + "/" + plan.Base.ID + "/"))
	for _, p := range parts {
		sum.Write([]byte(p.SHA256))
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// CanResume reports whether the data directory holds an interrupted attempt at this plan. Otherwise the caller must
// call Forget and empty the directory.
func (r Restore) CanResume() bool {
	_, found := r.checkpoint()
	return found
}

// checkpoint returns the one that this plan can continue from, else the zero value.
func (r Restore) checkpoint() (c checkpoint, found bool) {
	if !r.Resumable {
		return c, false
	}
	text, err := os.ReadFile(filepath.Join(r.DataDir, checkpointFile))
	if err != nil || json.Unmarshal(text, &c) != nil || c.Base != fingerprint(r.Plan) || c.Replayed != nil && !c.Replayed.continuedBy(r.Plan) {
		return checkpoint{}, false
	}
	return c, true
}

// Forget durably removes the checkpoint from a data directory. That must precede any other change to the directory.
func Forget(dataDir string) error {
	path := filepath.Join(dataDir, checkpointFile)
	_ = os.Remove(path + ".new") // A crash may have left it.
	err := os.Remove(path)
	if err == nil {
		err = file.Sync(dataDir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the checkpoint of the recovery: %w", err)
	}
	return nil
}

// save syncs the data, and then records it.
func (r Restore) save(c checkpoint) error {
	c.Base = fingerprint(r.Plan)
	text, err := json.Marshal(c)
	if err != nil {
		return fmt.Errorf("encoding the checkpoint of the recovery: %w", err)
	}
	dir, err := os.Open(r.DataDir)
	if err == nil {
		err = errors.Join(unix.Syncfs(int(dir.Fd())), dir.Close())
	}
	if err == nil {
		err = file.Replace(filepath.Join(r.DataDir, checkpointFile), text, 0o640)
	}
	if err != nil {
		return fmt.Errorf("saving the progress of the recovery: %w", err)
	}
	return nil
}

// unpackResumably saves a checkpoint at intervals, and when the download is interrupted.
func (r Restore) unpackResumably(ctx context.Context, backup pack.Backup) error {
	reached, savedAt, unsynced := backup.From, time.Now(), false
	backup.WriteBack = true
	backup.Reached = func(c pack.Cursor) error {
		if reached = c; time.Since(savedAt) < checkpointEvery {
			return nil
		}
		err := r.save(checkpoint{Unpacked: c})
		// After a failed sync, the next one can succeed although data was lost.
		savedAt, unsynced = time.Now(), err != nil
		return err
	}
	size, err := backup.Unpack(ctx, r.DataDir)
	complete := err == nil
	switch err = repository.CheckSize(r.Plan.Base, size, err); {
	case err == nil, unsynced:
	case complete, protocol.CauseOf(err) == protocol.CauseChecksumMismatch:
		return errors.Join(err, Forget(r.DataDir))
	default:
		if failed := r.save(checkpoint{Unpacked: reached}); failed != nil {
			r.Host.Log.Error(failed, "the recovery will continue from an earlier point")
		}
	}
	return err
}

// lingering returns the context for the applier's statements. A canceled statement closes the session that Suspend needs.
func (r Restore) lingering(ctx context.Context) (context.Context, context.CancelFunc) {
	if !r.Resumable {
		return context.WithCancel(ctx)
	}
	lingering, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(lingerTime, cancel) })
	return lingering, func() { stop(); cancel() }
}

// Suspend lets a later Restore continue a Replay that has returned an error, if that would be exact. It stops the
// applier and shuts the server down, also if the context has ended. It logs why it did not save the progress.
func (r Restore) Suspend(ctx context.Context, s *Server, failure error) {
	fromStore := []protocol.Cause{
		protocol.CauseStoreUnreachable, protocol.CauseStoreUntrusted, protocol.CauseStoreAccessDenied, protocol.CauseBucketNotFound,
		protocol.CauseObjectMissing, protocol.CauseObjectDamaged, protocol.CauseWrongEncryptionKey,
	}
	if !r.Resumable || ctx.Err() == nil && !slices.Contains(fromStore, protocol.CauseOf(failure)) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), suspendTime)
	defer cancel()
	if err := r.suspend(ctx, s); err != nil {
		r.Host.Log.Info("the interrupted replay will start again from the base backup", "reason", err.Error())
	}
}

func (r Restore) suspend(ctx context.Context, s *Server) error {
	if err := s.stopApplier(ctx); err != nil {
		return err
	}
	// A restart would forget which tables and settings the replay has adapted to, and would empty MEMORY tables.
	switch incomplete, err := s.Incomplete(ctx); {
	case err != nil:
		return err
	case len(incomplete) > 0:
		return fmt.Errorf("a backup does not hold the rows of %s", shortlist.Of(incomplete))
	case s.relaxed:
		return errors.New("a statement has needed other settings")
	}
	if reformatted, err := s.Reformatted(ctx); err != nil || len(reformatted) > 0 {
		return errors.Join(errors.New("the source's defaults for tables have changed"), err)
	}
	executed, err := s.Executed(ctx)
	if err != nil {
		return err
	}
	if err := s.Shutdown(ctx); err != nil {
		return err
	}
	if err := os.RemoveAll(r.relayDir()); err != nil {
		return err
	}
	return r.save(checkpoint{Replayed: &replayed{Executed: executed, End: r.Plan.End, Spans: r.Plan.Spans}})
}
