package backup

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// This file tests whether this instance can use the Cluster's backup store. Every instance has its own
// ServiceAccount and network path, so a replica's missing access would otherwise show only after a failover.

const (
	// pollEvery is how often the mounted settings are read.
	pollEvery = 2 * time.Second
	// checkEvery is the time between checks that pass. Each makes about eight requests.
	checkEvery = time.Hour
	// The pause after a failed check doubles between these.
	minRetry, maxRetry = 5 * time.Second, time.Minute
	checkTimeout       = 2 * time.Minute
)

// storeChecker checks the store when its settings change, after each retention run, and hourly.
type storeChecker struct {
	file    string
	cluster func() *api.Cluster
	changed func()
	log     logr.Logger
	open    func(protocol.Store) (store.Store, error)

	result atomic.Pointer[protocol.StoreAccess]
}

// newStoreChecker returns a Checker for the store whose settings are mounted in dir. It calls changed when Report has changed.
func newStoreChecker(dir string, cluster func() *api.Cluster, changed func(), log logr.Logger) *storeChecker {
	return &storeChecker{file: filepath.Join(dir, protocol.ArchiveFile), cluster: cluster, changed: changed, log: log, open: store.Open}
}

// Report is Report.StoreAccess.
func (c *storeChecker) Report() *protocol.StoreAccess { return c.result.Load() }

// trigger is what makes a check due when it changes.
type trigger struct {
	destination string
	pruned      int64
	onlyArchive bool
}

// Run checks until ctx ends.
func (c *storeChecker) Run(ctx context.Context) error {
	var last trigger
	var due time.Time
	retry := clock.Backoff(minRetry, maxRetry)
	for ; ctx.Err() == nil; clock.Tick(ctx, pollEvery) {
		d, now := c.observe()
		if now.destination != last.destination {
			c.publish(nil)
		}
		if now == last && time.Now().Before(due) {
			continue
		}
		last, due = now, time.Now().Add(checkEvery)
		if now.destination == "" {
			continue
		}
		result := c.check(ctx, d)
		if ctx.Err() == nil {
			c.publish(result)
		}
		if result.OtherArchive != "" {
			due = time.Now().Add(otherArchiveEvery)
		}
		if result.Failure != nil {
			due = time.Now().Add(retry.Step())
		} else {
			retry = clock.Backoff(minRetry, maxRetry)
		}
	}
	return nil
}

// observe returns zero values unless the mounted settings are those of this Cluster.
func (c *storeChecker) observe() (d protocol.Destination, t trigger) {
	cluster := c.cluster()
	if cluster == nil || !cluster.BackupStore().IsSet() {
		return d, t
	}
	text, err := os.ReadFile(c.file)
	if err != nil || json.Unmarshal(text, &d) != nil || d.ArchiveID != string(cluster.UID) {
		return protocol.Destination{}, t
	}
	t.destination, t.onlyArchive = string(text), expectsNoOtherArchive(cluster, d)
	if at := cluster.Status.LastRetentionRunTime; at != nil {
		t.pruned = at.Unix()
	}
	return d, t
}

// check opens the store each time, so that it also tests whether a role can still be assumed.
func (c *storeChecker) check(ctx context.Context, d protocol.Destination) *protocol.StoreAccess {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	prefix, result := d.Cluster+"/"+d.ArchiveID+"/", &protocol.StoreAccess{}
	s, err := c.open(d.Store)
	if err == nil {
		_, err = store.NewCodec(d.Store.EncryptionKey)
	}
	if err == nil {
		err = store.CheckAccess(ctx, s, prefix+format.InfoKey)
	}
	if err == nil {
		result.Expiry = store.Expiry(ctx, s, prefix)
		result.OldVersions, err = store.OldVersions(ctx, s, prefix)
	}
	if err == nil && expectsNoOtherArchive(c.cluster(), d) {
		result.OtherArchive, err = otherArchive(ctx, s, d)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = protocol.Failf(protocol.CauseStoreUnreachable, "the store did not respond in %s; check the endpoint and the network policies", checkTimeout)
	}
	result.Failure = protocol.FailureOf(err)
	return result
}

func (c *storeChecker) publish(result *protocol.StoreAccess) {
	before := c.result.Swap(result)
	if result != nil && result.Failure != nil && (before == nil || before.Failure == nil || before.Failure.Cause != result.Failure.Cause) {
		c.log.Error(result.Failure, "this instance cannot use the backup store", "cause", result.Failure.Cause)
	}
	if before != result {
		c.changed()
	}
}
