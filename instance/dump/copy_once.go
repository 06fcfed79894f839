package dump

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// Copied is the result of CopyOnce.
type Copied struct {
	// Server is the source's flavor and version.
	Server       string
	ConsistentAt time.Time
	Databases    []string
	Tables       int
}

// CopyOnce is Copy for a target that will not replicate from the source. The source needs no binary log or GTIDs, the
// target gets no position, and enabled events stay enabled.
//
// Unless allowWrites is set, it fails with ErrWritten if the source was not read-only and unchanged until the end. That
// takes one more connection.
func CopyOnce(ctx context.Context, o Options, allowWrites bool) (Copied, error) {
	c := newCopier(o)
	c.once = true
	var err error
	if allowWrites {
		err = c.copy(ctx)
	} else {
		err = c.copyReadOnly(ctx)
	}
	if err != nil {
		return Copied{}, err
	}
	out := Copied{Server: c.dialect.Name + " " + c.snapshot.control.Version, ConsistentAt: c.consistentAt, Tables: len(c.catalog.tables)}
	for _, d := range c.catalog.schemas {
		out.Databases = append(out.Databases, d.Name)
	}
	return out, nil
}

// copyReadOnly copies under a writeWatch.
func (c *copier) copyReadOnly(ctx context.Context) error {
	w, err := openWriteWatch(ctx, c.Source)
	if err != nil {
		return err
	}
	defer w.conn.Close()
	err = w.during(ctx, func(ctx context.Context) error {
		err := c.copy(ctx)
		if err == nil && slices.ContainsFunc(c.catalog.schemas, func(d schema.Database) bool { return d.Name == hosted.BitpokeSchema }) {
			clock.Sleep(ctx, hosted.ReadOnlyMustLast-time.Since(c.consistentAt))
		}
		return err
	})
	if err != nil {
		return err
	}
	now, err := readCatalog(ctx, w.conn, c.snapshot.dialect, true)
	switch {
	case err != nil:
		return fmt.Errorf("source: %w", err)
	case !now.equal(c.snapshot.catalog):
		return fmt.Errorf("%w: a definition or an account changed", ErrWritten)
	}
	return w.finish(ctx)
}
