package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/chaos/judge"
	"cnmsql.co/operator/e2e/chaos/plan"
	"cnmsql.co/operator/e2e/framework"
)

// decidedWithin is how long Porcupine may take for one register of one round.
const decidedWithin = time.Minute

// staleWindow returns the stale reads that a round may have: none with the lease, and none before a Pod was frozen. Its
// server wakes together with its watchdog, and may answer first.
func (o *options) staleWindow(outcomes []*outcome) judge.Window {
	first := slices.IndexFunc(outcomes, func(o *outcome) bool { return o.impossible == nil && o.fault.Kind == plan.FreezeContainer })
	if o.fencing != api.FencingAcknowledgements || first < 0 {
		return judge.Window{}
	}
	return judge.Window{Partition: outcomes[first].began, Length: outcomes[first].fault.For}
}

// judgeRegisters checks the operations on the round's registers. It saves a history that fails.
func (r *runner) judgeRegisters(res *result) (err error) {
	history := r.clients.registers.endRound()
	if res.reads, err = judge.Registers(history, r.staleWindow(res.outcomes), decidedWithin); err == nil {
		return nil
	}
	var text strings.Builder
	for _, op := range history {
		what := map[judge.Outcome]string{judge.Read: "read", judge.Swapped: "set", judge.Mismatched: "did not set", judge.Unknown: "may have set"}[op.Outcome]
		fmt.Fprintf(&text, "%s %s register %d: %s %d", op.Call.UTC().Format("15:04:05.000"), op.Return.UTC().Format("15:04:05.000"), op.Register, what, op.Value)
		if op.Outcome != judge.Read {
			fmt.Fprintf(&text, " in place of %d", op.Old)
		}
		fmt.Fprintf(&text, "; %s; %s\n", op.Server, op.Client)
	}
	return errors.Join(err, os.WriteFile(filepath.Join(r.folder, "registers.txt"), []byte(text.String()), 0o600))
}

// lostSuccesses returns, for each table, how many acknowledged rows the rw Service lacks. A table that cannot be read is
// not in the map. The clients have stopped.
func (r *runner) lostSuccesses(ctx context.Context) (lost map[string]int, err error) {
	db, err := r.db.Service("rw")
	if err != nil {
		return nil, err
	}
	defer db.Close()
	lost = map[string]int{}
	err = framework.Await(ctx, "the rows of every table", 30*time.Second, func(ctx context.Context) (bool, string, error) {
		for table, ledger := range r.clients.ledgers {
			found, err := framework.Keys(ctx, db, table)
			if err != nil {
				return false, "", err
			}
			lost[table] = len(ledger.Missing(found))
		}
		return true, "", nil
	})
	return lost, err
}

// reportApps prints what each kind of application did and lost. It returns an error if any client lost a success.
func (r *runner) reportApps(ctx context.Context, out io.Writer, reads judge.Reads) error {
	lost, err := r.lostSuccesses(ctx)
	c := r.clients
	_, _ = fmt.Fprintf(out, "%-16s %10s %10s %17s %8s\n", "client", "operations", "successes", "through sidecars", "lost")
	for _, kind := range appKinds {
		missing := "-"
		if n, counted := lost[string(kind)]; counted {
			missing = fmt.Sprint(n)
		} else if c.ledgers[string(kind)] != nil {
			missing = "unknown"
		}
		_, _ = fmt.Fprintf(out, "%-16s %10d %10d %17d %8s\n", kind, c.counted(attempted, ofKind(kind)), c.counted(succeeded, ofKind(kind)),
			c.counted(succeeded, func(a *app) bool { return a.kind == kind && a.route.proxied }), missing)
	}
	_, _ = fmt.Fprintf(out, "%d statements cancelled after %s, %d KILLs accepted; %d duplicate keys taken for success; %d connections abandoned\n",
		c.counted(timedOut, ofKind(canceller)), r.cancelAfter, c.counted(killSent, ofKind(canceller)), c.counted(duplicate, ofKind(retrier)), c.counted(timedOut, ofKind(unlimited)))
	_, _ = fmt.Fprintln(out, describeReads(reads))
	if err != nil {
		return fmt.Errorf("counting lost successes: %w", err)
	}
	total, acknowledged := 0, 0
	for _, table := range slices.Sorted(maps.Keys(lost)) {
		total, acknowledged = total+lost[table], acknowledged+c.ledgers[table].Count()
		if lost[table] > 0 {
			err = errors.Join(err, fmt.Errorf("%d successful inserts into %s are lost", lost[table], table))
		}
	}
	_, _ = fmt.Fprintf(out, "lost successes: %d of %d inserts by all clients\n\n", total, acknowledged)
	return err
}

func describeReads(r judge.Reads) string {
	return fmt.Sprintf("Porcupine checked %d operations; %d stale reads, %d of them within the allowed window and left out; longest stale read %.2f s",
		r.Checked, r.Stale, r.LeftOut, r.Longest.Seconds())
}
