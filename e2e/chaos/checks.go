package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/chaos/judge"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// storedWithin is how long a replica may take until it has everything.
const storedWithin = 2 * time.Minute

// backlogWithin replaces it after heavy work. On busy cores, MariaDB needs minutes to apply the DELETE without a key.
const backlogWithin = 10 * time.Minute

// heldWithin is how long the primary may take to commit what a replica has acknowledged, and to stop counting a replica
// that is gone. mysqld keeps the connection of a replica on a lost node until a write on it fails after
// net_write_timeout (60 s by default), even if that replica has reconnected.
const heldWithin = 75 * time.Second

// findings are the figures of a check.
type findings struct {
	missing, invented int
	overlap           time.Duration
	stale             time.Duration
	generation        int64
}

// check compares the clients' acknowledgements and the recorded history with what every server holds. Its error names
// every violated invariant.
func (r *runner) check(ctx context.Context) (findings, error) {
	c, err := r.e.Cluster(ctx, r.key)
	if err != nil {
		return findings{}, err
	}
	f, err := r.judgeRecords()
	r.history.say(time.Now(), "check", fmt.Sprintf("the records are judged, generation %d", f.generation))
	for _, instance := range append([]string{c.Status.CurrentPrimary}, without(c.Status.InstanceNames, c.Status.CurrentPrimary)...) {
		missing, invented, storedErr := r.stored(ctx, instance)
		f.missing, f.invented = max(f.missing, missing), max(f.invented, invented)
		err = errors.Join(err, storedErr)
		// Without semi-sync the replicas lag briefly, which is no loss. After a loss, each would take storedWithin to show it again.
		if r.async || missing > 0 {
			break
		}
	}
	return f, errors.Join(err, r.identical(ctx, c), r.attached(ctx, c), r.labelled(ctx))
}

// judgeRecords checks the records with package judge.
func (r *runner) judgeRecords() (f findings, err error) {
	changes, readings, hole := r.history.recorded()
	if hole != nil {
		return f, hole
	}
	terms := judge.Terms(changes)
	if len(terms) > 0 {
		f.generation = terms[len(terms)-1].Generation
	}
	var clashes []judge.Clash
	if r.group {
		clashes = judge.GroupWriters(r.clients.written())
	} else {
		clashes = judge.Writers(terms, readings, r.clients.written())
	}
	f.overlap = judge.Overlap(clashes)
	if n := len(clashes); n > 0 {
		err = fmt.Errorf("two writers (%d writes, overlap of at least %s), the first at %s: %s", n, f.overlap, clashes[0].Write.Sent.UTC().Format("15:04:05.000"), clashes[0].Why)
	}
	broken := judge.Generations(changes)
	labels, stale := judge.Labels(changes)
	f.stale = stale
	for _, b := range append(broken, labels...) {
		err = errors.Join(err, errors.New(b))
	}
	return f, err
}

// stored looks on an instance for every acknowledged write, and for duplicates and rows that no client wrote.
func (r *runner) stored(ctx context.Context, instance string) (missing, invented int, err error) {
	db, err := r.db.Open(instance)
	if err != nil {
		return 0, 0, err
	}
	defer db.Close()
	start, limit := time.Now(), storedWithin
	if r.heavy {
		limit = backlogWithin
	}
	for table, ledger := range r.clients.ledgers {
		var lost, strange []int64
		read := false
		began := time.Now()
		waited := framework.Await(ctx, "all acknowledged writes on "+instance, limit, func(ctx context.Context) (bool, string, error) {
			found, err := framework.Keys(ctx, db, table)
			if err != nil {
				return false, "", err
			}
			read, lost, strange = true, ledger.MissingBefore(found, start), ledger.Invented(found)
			return len(lost) == 0 || r.async || time.Since(start) > limit, fmt.Sprintf("%d of %d are missing", len(lost), ledger.Count()), nil
		})
		r.history.say(time.Now(), "check of "+instance, fmt.Sprintf("%s: %d missing, after %s", table, len(lost), seconds(time.Since(began))))
		switch {
		case !read:
			err = errors.Join(err, waited)
		case len(lost) > 0 && !r.async:
			err = errors.Join(err, fmt.Errorf("%d acknowledged writes to %s are missing on %s, the first of them key %d, acknowledged at %s",
				len(lost), table, instance, lost[0], ledger.When(lost[0]).UTC().Format("15:04:05.000")))
		}
		if len(strange) > 0 {
			err = errors.Join(err, fmt.Errorf("%d rows in %s on %s are duplicates or were never written by a client, the first of them key %d", len(strange), table, instance, strange[0]))
		}
		missing, invented = missing+len(lost), invented+len(strange)
	}
	return missing, invented, err
}

// attached checks on the servers that one is writable, that with semi-sync all others acknowledge its commits, and that
// none has an errant transaction. A replica may be ahead for a moment, because the primary commits after the
// acknowledgement.
func (r *runner) attached(ctx context.Context, c *api.Cluster) error {
	primary := c.Status.CurrentPrimary
	replicas, timeline := map[string]gtid.Set{}, protocol.TimelineOf(&c.Status)
	for _, instance := range without(c.Status.InstanceNames, primary) {
		// A former primary refuses clients for a moment.
		err := framework.Await(ctx, "an answer of "+instance, heldWithin, func(ctx context.Context) (bool, string, error) {
			set, err := r.ask(ctx, instance, false)
			replicas[instance] = set
			return err == nil, "", err
		})
		if err != nil {
			return err
		}
	}
	return framework.Await(ctx, "equal GTID sets", heldWithin, func(ctx context.Context) (bool, string, error) {
		held, err := r.ask(ctx, primary, true)
		if err != nil {
			return false, "", fmt.Errorf("%s: %w", primary, err)
		}
		for instance, set := range replicas {
			if errant := timeline.Resolve(set).Minus(timeline.Resolve(held)); !errant.IsEmpty() {
				return false, fmt.Sprintf("%s has errant transactions: %s", instance, errant), nil
			}
		}
		return true, "", nil
	})
}

// ask reads a server's executed GTID set, and checks its settings against its role.
func (r *runner) ask(ctx context.Context, instance string, primary bool) (gtid.Set, error) {
	db, err := r.db.Open(instance)
	if err != nil {
		return gtid.Set{}, err
	}
	defer db.Close()
	var ignored string
	var readOnly bool
	if err := db.QueryRowContext(ctx, "SELECT "+r.flavor.ReadOnly).Scan(&readOnly); err != nil {
		return gtid.Set{}, fmt.Errorf("reading %s: %w", r.flavor.ReadOnly, err)
	}
	if readOnly == primary {
		return gtid.Set{}, fmt.Errorf("%s is %v", r.flavor.ReadOnly, readOnly)
	}
	if primary && !r.async && !r.group {
		ackers := 0
		if err := db.QueryRowContext(ctx, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_"+r.flavor.Source+"_clients'").Scan(&ignored, &ackers); err != nil {
			return gtid.Set{}, fmt.Errorf("asking who acknowledges: %w", err)
		}
		if ackers != r.instances-1 {
			return gtid.Set{}, fmt.Errorf("%d replicas are attached", ackers)
		}
	}
	return r.flavor.Executed(ctx, db)
}

// labelled checks that only the primary's Pod has the primary label.
func (r *runner) labelled(ctx context.Context) error {
	c, err := r.e.Cluster(ctx, r.key)
	if err != nil {
		return err
	}
	pods, err := r.e.Pods(ctx, r.key)
	if err != nil {
		return err
	}
	var with []string
	for _, p := range pods {
		if p.Labels[api.LabelRole] == api.RolePrimary {
			with = append(with, p.Name)
		}
	}
	if len(with) != 1 || with[0] != c.Status.CurrentPrimary {
		return fmt.Errorf("%s is the primary, and the label is on %q", c.Status.CurrentPrimary, strings.Join(with, ", "))
	}
	return nil
}

func without(list []string, name string) []string {
	var out []string
	for _, l := range list {
		if l != name {
			out = append(out, l)
		}
	}
	return out
}
