package replicacluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strconv"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// loss records that a writable source has lost transactions of its own that this server has. The source gives their GTIDs
// to its next transactions. After that, no comparison shows the difference, so the record must outlast a restart and a
// change of primary. It is kept on the volume and on the primary Lease, and each copy restores the other.
type loss struct {
	lossScope
	GTIDs string `json:"gtids"`
}

// lossScope is what a loss applies to. It ends with another source address, and with the next demotion.
type lossScope struct {
	Address string `json:"address"`
	Final   string `json:"finalGTIDSet"`
}

// lossWatch is the state for detecting a loss. Only Connection.Read uses it.
type lossWatch struct {
	loaded bool
	known  *loss
	// unsaved is true until known is in the file.
	unsaved bool
	// writable is the last read of a writable source, in scope.
	writable protocol.SourceState
	scope    lossScope
}

func (c *Connection) final() gtid.Set {
	if c.o.Final == nil {
		return gtid.Set{}
	}
	return c.o.Final()
}

// recordedLoss returns a problem if this primary or an earlier one has found a loss. It holds even if this server lacks the
// lost transactions, because another instance has them and would rejoin unnoticed.
func (c *Connection) recordedLoss(ctx context.Context, a protocol.SourceAccess) *protocol.SourceProblem {
	w, scope := &c.losses, lossScope{net.JoinHostPort(a.Host, strconv.Itoa(a.Port)), c.final().String()}
	if w.scope != scope {
		w.scope, w.writable = scope, protocol.SourceState{}
	}
	err := w.load(c.o.LossFile)
	if err == nil && !w.applies() {
		err = w.inherit(c.o.Lease)
	}
	switch {
	case err != nil:
		return problem(api.ReasonSourceNotChecked, "Cannot read whether the source has lost transactions: %v", err)
	case w.applies():
		return c.reportLoss(ctx)
	}
	return nil
}

// checkLoss returns a problem if a read shows that the source has lost its own transactions. It follows recordedLoss.
func (c *Connection) checkLoss(ctx context.Context, source protocol.SourceState) *protocol.SourceProblem {
	w := &c.losses
	switch lost, err := c.lostBy(ctx, source); {
	case err != nil:
		return problem(api.ReasonSourceNotChecked, "Cannot check whether the source has lost transactions: %v", err)
	case !lost.IsEmpty():
		w.known, w.unsaved = &loss{w.scope, lost.String()}, true
		return c.reportLoss(ctx)
	case !source.ReadOnly:
		w.writable = source
	}
	return nil
}

// reportLoss records the known loss wherever it is missing, and returns it as a problem.
func (c *Connection) reportLoss(ctx context.Context) *protocol.SourceProblem {
	w := &c.losses
	p := problem(api.ReasonSourceDiverged, "The source has lost transactions that this Cluster has (%s), and reuses their GTIDs. "+
		"They may exist only here: take a backup and recreate the Cluster with new PVCs, or keep them with kubectl cnmsql replica promote --force.", w.known.GTIDs)
	if err := errors.Join(w.save(c.o.LossFile), w.share(ctx, c.o.Lease)); err != nil {
		p.Message += fmt.Sprintf(" Recording this failed, and is retried: %v", err)
	}
	return p
}

// lostBy returns the transactions of a writable source that this server has and the source has lost. A source sends
// transactions before it has executed them, so only those count that an earlier read showed, unless it refuses the receiver.
func (c *Connection) lostBy(ctx context.Context, source protocol.SourceState) (gtid.Set, error) {
	var shown gtid.Set
	if earlier := c.losses.writable; earlier.ServerUUID == source.ServerUUID {
		shown = earlier.Executed
	}
	if source.ReadOnly || source.Executed.Contains(shown) && !c.refused.Load() {
		return gtid.Set{}, nil
	}
	m, err := c.o.Server.Read(ctx)
	if err != nil {
		return gtid.Set{}, err
	}
	channel, err := c.Observe(ctx)
	if err != nil {
		return gtid.Set{}, err
	}
	held := m.Executed.Position()
	if channel != nil {
		held = held.Union(channel.Received)
	}
	if !c.refused.Load() {
		held = held.Intersect(shown)
	}
	return gtid.Timeline{}.BySource(held, source.ServerUUID).Minus(source.Executed), nil
}

func (w *lossWatch) applies() bool { return w.known != nil && w.known.lossScope == w.scope }

func (w *lossWatch) load(path string) error {
	if w.loaded || path == "" {
		return nil
	}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &w.known)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", path, err)
	}
	w.loaded = true
	return nil
}

func (w *lossWatch) save(path string) error {
	if !w.unsaved || path == "" {
		return nil
	}
	text, err := json.Marshal(w.known)
	if err == nil {
		err = file.Replace(path, text, 0o600)
	}
	w.unsaved = err != nil
	return err
}

// checkOwnWrites returns a problem if this server has lost transactions that it wrote before its Cluster was demoted, and
// the source has them. MariaDB would skip them for their server_id, and apply the later ones without an error.
func (c *Connection) checkOwnWrites(ctx context.Context) error {
	final := c.final()
	if final.IsEmpty() || !c.sql.d.IsMariaDB() {
		return nil
	}
	m, err := c.o.Server.Read(ctx)
	if err != nil {
		return err
	}
	c.mu.Lock()
	source := c.sourceExecuted
	c.mu.Unlock()
	lost := gtid.Timeline{}.BySource(final, m.ServerUUID).Intersect(source).Minus(m.Executed.Position())
	if lost.IsEmpty() {
		return nil
	}
	return &ProblemError{*problem(api.ReasonSourceReplicationFailed, "The primary has lost transactions that it wrote before the demotion (%s), "+
		"and cannot replicate its own. Switch over to another instance, or recreate the Cluster with new PVCs to seed it again.", lost)}
}
