package replication

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/donor"
	"cnmsql.co/operator/internal/protocol"
)

// This file finds a replica for a new instance to clone, and checks it before and after the copy. The rules are in
// package donor.

const (
	// maxLag is how long a replica may take to apply what the primary has, checked every lagPoll.
	maxLag  = 10 * time.Second
	lagPoll = 200 * time.Millisecond
	// A copy may have taken hours, so its check is repeated every recheckPause. It is discarded after it has failed for as
	// long as the copy took, within these bounds.
	recheckPause = time.Second
	minRecheck   = 5 * time.Second
	maxRecheck   = 5 * time.Minute
)

// donorChooser serves the attempts of one new instance. It is not safe for concurrent use.
type donorChooser struct {
	Instance string
	// Cluster must not return nil.
	Cluster func() *api.Cluster
	Peers   peers.Asker
	// Compare returns an error unless a replica is known to have no unlogged change, and to lack none of the primary's.
	Compare func(ctx context.Context, primary, replica string) error
	Log     logr.Logger

	// tried are the donors of earlier attempts, which have failed.
	tried []string
	// chosen is the reading by which this attempt's donor was chosen; nil for the primary.
	chosen   *donor.Reading
	chosenAt time.Time
}

// Replica returns the replica for the next attempt, or "" for the primary. It returns each replica only once.
func (c *donorChooser) Replica(ctx context.Context) string {
	c.chosen = nil
	for _, name := range donor.Candidates(&c.Cluster().Status, c.Instance) {
		if slices.Contains(c.tried, name) {
			continue
		}
		r := c.read(ctx, name)
		if err := c.examine(ctx, r); err != nil {
			c.Log.Info("a replica cannot be the donor", "replica", name, "reason", err.Error())
			continue
		}
		c.tried, c.chosen, c.chosenAt = append(c.tried, name), &r, time.Now()
		return name
	}
	return ""
}

// examine returns why a replica cannot donate. It waits for the replica to apply what the primary had at the reading.
func (c *donorChooser) examine(ctx context.Context, first donor.Reading) error {
	for now, began := first, time.Now(); ; now = c.read(ctx, first.Donor.Instance) {
		if err := now.Suitable(); err != nil {
			return err
		}
		if first.Lacks(now.Status, now.Donor.MySQL).IsEmpty() {
			return c.Compare(ctx, now.Primary.Instance, now.Donor.Instance)
		}
		if time.Since(began) >= maxLag || !clock.Sleep(ctx, lagPoll) {
			return fmt.Errorf("it is more than %s behind the primary", maxLag)
		}
	}
}

// read queries a donor and the primary.
func (c *donorChooser) read(ctx context.Context, name string) donor.Reading {
	r := donor.Reading{Status: &c.Cluster().Status}
	for _, report := range c.Peers.Ask(ctx, slices.Compact([]string{name, r.Status.CurrentPrimary})) {
		if report.Instance == name {
			r.Donor = &report
		}
		if report.Instance == r.Status.CurrentPrimary {
			r.Primary = &report
		}
	}
	return r
}

// FromReplica reports whether this attempt clones a replica.
func (c *donorChooser) FromReplica() bool { return c.chosen != nil }

// Accept returns why the copy of a replica must be discarded, or nil. It waits without a limit for a primary and for its
// pending commits, as another clone would. It also waits while the donor catches up, because it may lack recent DDL.
func (c *donorChooser) Accept(ctx context.Context, copied *protocol.MySQL) error {
	name, timeout := c.chosen.Donor.Instance, min(max(time.Since(c.chosenAt), minRecheck), maxRecheck)
	leastBehind := uint64(math.MaxUint64)
	for since := time.Now(); ; {
		now := c.read(ctx, name)
		err := donor.Accept(*c.chosen, now, copied)
		switch {
		case errors.Is(err, donor.ErrNoPrimary), errors.Is(err, donor.ErrAhead):
			since = time.Now()
		case err == nil:
			if err = c.Compare(ctx, now.Primary.Instance, name); err == nil {
				return nil
			}
			if behind := now.Lacks(now.Status, now.Donor.MySQL).Count(); behind < leastBehind {
				leastBehind, since = behind, time.Now()
			}
		}
		if time.Since(since) >= timeout || !clock.Sleep(ctx, recheckPause) {
			return fmt.Errorf("discarded the copy of %s, and will clone another instance: %w", name, err)
		}
	}
}
