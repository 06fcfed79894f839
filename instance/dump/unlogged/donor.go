package unlogged

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/storage/file"
)

// clients is the part whose catalog has the object allLogged if no client is known to have set sql_log_bin on this volume.
const (
	clients   Part   = "clients"
	allLogged Object = "all logged"
)

// digestsCompleteQuery finds out whether the server records a digest of each statement. A full table has a row without one.
const digestsCompleteQuery = "SELECT @@global.performance_schema_max_digest_length > 0 AND COUNT(*) > 0 AND COUNT(*) = COUNT(DIGEST)" +
	" AND EXISTS (SELECT 1 FROM performance_schema.setup_consumers WHERE NAME = 'statements_digest' AND ENABLED = 'YES')" +
	" FROM performance_schema.events_statements_summary_by_digest"

// Catalog is Server.Catalog with the part that Compare adds.
func (w *Watcher) Catalog(ctx context.Context, q Request) (Catalog, error) {
	if q.Part != clients {
		return w.Server.Catalog(ctx, q)
	}
	if _, err := os.Stat(w.Marker); !errors.Is(err, fs.ErrNotExist) {
		return Catalog{}, err
	}
	asked := time.Now()
	age, found, err := w.Server.lastSet(ctx)
	if err != nil {
		return nil, err
	}
	if found && asked.Add(-age).After(w.Role().Started) {
		return Catalog{}, w.mark()
	}
	db := w.Server.Open()
	defer db.Close()
	var complete bool
	if err := db.QueryRowContext(ctx, digestsCompleteQuery).Scan(&complete); err != nil || !complete {
		return Catalog{}, err
	}
	return Catalog{allLogged: 1}, nil
}

// watchReplica marks a replica's volume soon after a client has set sql_log_bin, so that it does not donate after a restart.
func (w *Watcher) watchReplica(ctx context.Context, now time.Time) {
	if now.Before(w.replicaDue) {
		return
	}
	w.replicaDue = now.Add(clientsInterval)
	w.RecordClients(ctx, interval)
}

// RecordClients marks the volume if a client has set sql_log_bin since the server started.
func (w *Watcher) RecordClients(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if _, err := w.Catalog(ctx, Request{Part: clients}); err != nil {
		w.Log.V(1).Info("could not check for unlogged changes", "cause", err.Error())
	}
}

// mark records on the volume that a client has set sql_log_bin, because the server forgets that when it restarts.
func (w *Watcher) mark() error {
	if w.Marker == "" || w.marked() {
		return nil
	}
	return file.Replace(w.Marker, nil, 0o600)
}

// marked reports whether the volume is known to have that record.
func (w *Watcher) marked() bool {
	_, err := os.Stat(w.Marker)
	return err == nil
}

// Compare returns an error unless two instances have equal catalogs now, and no client of either has set sql_log_bin.
// DDL that is under way makes it fail too. ask calls Watcher.Catalog on an instance.
func Compare(ctx context.Context, ask func(context.Context, string, Request) (Catalog, error), primary, replica string) error {
	if primary == replica {
		return nil
	}
	for _, part := range []Part{clients, Names, Definitions} {
		var catalogs [2]Catalog
		var requests errgroup.Group
		for n, instance := range []string{primary, replica} {
			requests.Go(func() (err error) {
				bounded, cancel := context.WithTimeout(ctx, stepTimeout)
				defer cancel()
				if catalogs[n], err = ask(bounded, instance, Request{Part: part}); err != nil {
					return fmt.Errorf("checking for unlogged changes: %w", err)
				}
				if part == clients && catalogs[n][allLogged] == 0 {
					return fmt.Errorf("a client may have set sql_log_bin on %s", instance)
				}
				delete(catalogs[n], telemetryAccount)
				return nil
			})
		}
		if err := requests.Wait(); err != nil {
			return err
		}
		if !maps.Equal(catalogs[0], catalogs[1]) {
			return errors.New("its tables or accounts differ from the primary's")
		}
	}
	return nil
}
