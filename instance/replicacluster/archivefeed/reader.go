package archivefeed

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// relayLogSize is the size at which a relay log file ends with the next chunk, in bytes.
	relayLogSize = 32 << 20
	// pollTimeout bounds the requests of one poll, without the download.
	pollTimeout = time.Minute
	// silentAfter is when an archiver counts as stopped. It rewrites its index every five minutes, also when idle.
	silentAfter = 7 * time.Minute
	// maxReads is how often a poll reads on after a new index or many new chunks.
	maxReads = 4
)

// Request asks for the state of the archive, and optionally for the next transactions.
type Request struct {
	repository.Followed
	// StoreFile holds a protocol.Recovery with the source's store. BinlogDir holds the server's binary logs.
	StoreFile, BinlogDir string
	// Executed is the server's. JoinedAt is a time at which its data was part of the source's history.
	Executed gtid.Set
	JoinedAt time.Time
	// Pending is what the server is applying.
	Pending gtid.Set
	// ServerIDs are those of the Cluster's instances.
	ServerIDs []uint32
	Delay     time.Duration
	// RelayLog is the file to write the next transactions to; empty for none.
	RelayLog string
}

// Reply is the result of a Request.
type Reply struct {
	// Read is false if the archive could not be read. Only Problem is then set.
	Read bool
	// Archived is what the archive knows its source to have executed. More is set if later chunks may exist already.
	Archived gtid.Set
	More     bool
	// Problem is why the server cannot follow.
	Problem *protocol.SourceProblem
	// Revoked is set if Request.Pending has turned out to include a dead branch.
	Revoked bool
	// Oldest is the commit time of the next transaction to apply; zero if there is none. Held is set if the delay holds it back.
	Oldest time.Time
	Held   bool
	// Until is a time up to which the server has every commit of the source; zero if that is unknown.
	Until time.Time
	// Written are the transactions in the relay log file; empty if none was written.
	Written gtid.Set
}

// Reader reads a source's archive. It is not safe for concurrent use.
type Reader struct {
	// Open is store.Open, except in tests.
	Open func(protocol.Store) (store.Store, error)

	// settings is the content of the store's file, and followed the choice, with which tail was opened.
	settings []byte
	followed repository.Followed
	tail     *repository.Tail
	// lastCommit is the latest commit time that was found in the server's binary log, when it had executed scanned.
	lastCommit time.Time
	scanned    gtid.Set
}

// refusal is an error that is reported as it is.
type refusal protocol.SourceProblem

func (r *refusal) Error() string { return r.Message }

func refuse(reason protocol.SourceReason, format string, args ...any) error {
	return &refusal{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// problemOf classifies an error, which may be nil.
func problemOf(err error) *protocol.SourceProblem {
	if r, ok := errors.AsType[*refusal](err); ok {
		return (*protocol.SourceProblem)(r)
	}
	switch cause := protocol.CauseOf(err); cause {
	case "":
		return nil
	case protocol.CauseObjectMissing:
		return &protocol.SourceProblem{Reason: api.ReasonSourcePurged, Message: fmt.Sprintf(
			"the source's archive has lost binary logs that this Cluster needs: %v. Restore the object, or recreate this Cluster with new PVCs from a newer backup", err)}
	case protocol.CauseOther:
		return &protocol.SourceProblem{Reason: api.ReasonSourceReplicationFailed, Message: "cannot apply the source's archive: " + err.Error()}
	default:
		return &protocol.SourceProblem{Reason: api.ReasonSourceUnreachable, Message: fmt.Sprintf("cannot read the source's store (%s): %v", cause, err)}
	}
}

// Read answers a request.
func (r *Reader) Read(ctx context.Context, q Request) Reply {
	var reply Reply
	c, err := r.poll(ctx, q, &reply)
	if err == nil {
		err = r.next(ctx, q, c, &reply)
	}
	if err == nil && reply.Oldest.IsZero() && time.Since(r.tail.LastStored()) > silentAfter {
		err = refuse(api.ReasonSourceUnreachable,
			"the source has written nothing to its archive since %s, so it is down or has stopped archiving; all that it archived is applied. "+
				"If the source was deleted and created again, recreate this Cluster with new PVCs",
			r.tail.LastStored().UTC().Format(time.RFC3339))
	}
	reply.Problem = problemOf(err)
	return reply
}

func (r *Reader) poll(ctx context.Context, q Request, reply *Reply) (c format.Catalog, err error) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	err = r.open(ctx, q)
	complete := false
	for n := 0; err == nil && !complete && n < maxReads; n++ {
		c, complete, err = r.tail.Poll(ctx)
	}
	switch cause := protocol.CauseOf(err); {
	case cause == protocol.CauseOther, cause == protocol.CauseObjectMissing: // An index can be replaced between two requests.
		return c, refuse(api.ReasonSourceUnreachable, "cannot read the source's store: %v", err)
	case err != nil:
		return c, err
	case c.Index == nil:
		r.tail = nil // Another archive may appear.
		return c, refuse(api.ReasonSourceSettings,
			"the store has no binary logs of Cluster %s: enable its spec.backup.continuousArchiving, or add connectionParameters", q.Cluster)
	}
	reply.Read, reply.More = true, !complete
	return c, nil
}

// open finds the archive, again whenever the store's settings change.
func (r *Reader) open(ctx context.Context, q Request) error {
	text, err := os.ReadFile(q.StoreFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if r.tail != nil && bytes.Equal(text, r.settings) && q.Followed == r.followed {
		return nil
	}
	var source protocol.Recovery
	if json.Unmarshal(text, &source) != nil || source.Cluster != q.Cluster { // The error could quote a credential.
		return protocol.Failf(protocol.CauseStoreMisconfigured, "this Pod has no settings for the store of %s yet; if that lasts, see the Cluster's events", q.Cluster)
	}
	s, err := r.Open(source.Store)
	if err != nil {
		return err
	}
	codec, err := store.NewCodec(source.Store.EncryptionKey)
	if err != nil {
		return err
	}
	archive, err := repository.OpenFollowed(ctx, s, codec, q.Followed)
	if err == nil {
		_, err = archive.Authenticated(ctx) // From here on, the store cannot lift that.
	}
	if err == nil {
		r.settings, r.followed, r.tail = text, q.Followed, archive.Tail()
	}
	return err
}

// next fills in what the server has to apply.
func (r *Reader) next(ctx context.Context, q Request, c format.Catalog, reply *Reply) error {
	b := c.Backlog(q.Executed)
	reply.Archived = c.Stated(b.Head)
	reply.Revoked = !q.Pending.IsEmpty() && !c.Backlog(q.Executed.Union(q.Pending)).Dead.IsEmpty()
	if err := r.judge(q, b, reply.More); err != nil {
		return err
	}
	if b.Want.IsEmpty() {
		if b.Executed.Contains(b.Head) {
			reply.Until = b.Until
		}
		return nil
	}
	first, err := r.tail.First(ctx, b.Next, b.Executed)
	if err != nil {
		return err
	}
	var due time.Time
	if q.Delay > 0 {
		due = time.Now().Add(-q.Delay)
	}
	reply.Oldest, reply.Until = first.FirstCommit, first.FirstCommit.Add(-time.Microsecond)
	if reply.Held = q.Delay > 0 && first.LastCommit.After(due); reply.Held || q.RelayLog == "" {
		return nil
	}
	chunks := r.tail.From(ctx, b.Next, first.Number, relayLogSize, due)
	reply.Written, err = repository.WriteRelayFile(ctx, q.RelayLog, chunks, b.Want, q.checkServerID)
	if err == nil && reply.Written.IsEmpty() {
		err = protocol.Failf(protocol.CauseObjectDamaged, "%s lacks the transactions that its header lists", format.ChunkKey(first.Writer, first.Number))
	}
	return err
}

// judge returns why the server cannot go on. more is set if the end of the archive has not been read.
func (r *Reader) judge(q Request, b format.Backlog, more bool) error {
	const remedy = "Recreate this Cluster with new PVCs from the source's store, or force its promotion to keep its data"
	if !b.ReusedAt.IsZero() && !q.JoinedAt.After(b.ReusedAt) && !r.lastCommit.After(b.ReusedAt) {
		if !r.scanned.Equal(q.Executed) {
			last, err := lastCommit(q.BinlogDir)
			if err != nil {
				return err
			}
			r.lastCommit, r.scanned = last, q.Executed
		}
		if b.Dead.IsEmpty() && !r.lastCommit.After(b.ReusedAt) {
			return refuse(api.ReasonSourceDiverged, "the source has reused GTIDs of this Cluster for other transactions after %s, as after a reset or a restored volume. %s",
				b.ReusedAt.UTC().Format(time.RFC3339), remedy)
		}
	}
	switch {
	case !b.Dead.IsEmpty():
		return refuse(api.ReasonSourceDiverged, "this Cluster has transactions that the source has lost or never had: %.1000s. %s", format.PositionText(b.Dead), remedy)
	case !b.Gap.IsEmpty() && !more:
		return refuse(api.ReasonSourcePurged, "the source's archive has a gap or has been pruned, and lacks %.1000s. "+
			"Unless the source archives them now, add connectionParameters, or recreate this Cluster with new PVCs from a newer backup", format.PositionText(b.Gap))
	}
	return nil
}

// checkServerID refuses a MariaDB transaction with the server ID of an instance, whose applier would skip it silently.
func (q Request) checkServerID(t binlog.Transaction) error {
	if !format.IsPosition(t.GTID) {
		return nil
	}
	for _, id := range q.ServerIDs {
		if !(gtid.Timeline{}).BySource(t.GTID, strconv.FormatUint(uint64(id), 10)).IsEmpty() {
			return refuse(api.ReasonSourceServerID, "the source wrote transaction %s with server_id %d, which an instance of this Cluster has; "+
				"recreate this Cluster with new PVCs and another spec.replication.serverIDBase", t.GTID, id)
		}
	}
	return nil
}
