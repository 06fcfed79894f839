package config

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// This file undoes what a client has changed in the server that lets a crash or a failover lose commits.
//
// Invariants:
//
//   - A variable that the user has configured otherwise is left alone.
//   - The redo log is enabled even while the session that disabled it runs. The server does not record that session, a
//     pool keeps it open for ever, and after a crash without the redo log the server never starts again.
//   - A state is reported for as long as it is found.
//
// The role logic, not this package, switches semi-sync and sets its timeout and its count.

// durabilityInterval is the time between two checks.
const durabilityInterval = 5 * time.Second

// durableSetting is a variable or a status variable with its safe values. The first is the default, and is restored.
type durableSetting struct {
	name string
	safe []string
}

// durableSettings covers both flavors. A server has only some of the names.
var durableSettings = []durableSetting{
	{flavor.RedoLogStatus, []string{"ON"}},
	{"sync_binlog", []string{"1"}},
	{"innodb_flush_log_at_trx_commit", []string{"1"}},
	{"innodb_doublewrite", []string{"ON", "1", "TRUE", "DETECT_AND_RECOVER"}},
	{"binlog_error_action", []string{"ABORT_SERVER"}},
	{"rpl_semi_sync_source_wait_point", []string{"AFTER_SYNC"}},
	{"rpl_semi_sync_master_wait_point", []string{"AFTER_SYNC"}},
	{"rpl_semi_sync_source_wait_no_replica", []string{"ON", "1", "TRUE"}},
	{"rpl_semi_sync_master_wait_no_slave", []string{"ON", "1", "TRUE"}},
}

func (s durableSetting) isSafe(value string) bool {
	return slices.Contains(s.safe, strings.ToUpper(value))
}

// DurabilityKeeper checks one server. Set the exported fields before Run.
type DurabilityKeeper struct {
	Server *mysql.Server
	// Serving reports whether the server runs with complete data. Provisioning turns durability off on purpose.
	Serving func() bool
	// Configured returns the values that the running my.cnf and the spec give an option. They differ until a reload.
	Configured func(option string) ([]string, error)
	// SetGlobal is reload.Reloader.Set.
	SetGlobal func(ctx context.Context, statement, variable string) error
	// Changed is called when Deviations has changed.
	Changed func()
	Log     logr.Logger

	found atomic.Pointer[[]protocol.Deviation]
}

// Deviations returns the unsafe states that the last check found.
func (k *DurabilityKeeper) Deviations() []protocol.Deviation {
	if found := k.found.Load(); found != nil {
		return *found
	}
	return nil
}

// Run checks the server until ctx ends. It logs the first of consecutive failures.
func (k *DurabilityKeeper) Run(ctx context.Context) error {
	failing := false
	for clock.Tick(ctx, durabilityInterval) {
		if !k.Serving() {
			continue
		}
		found, err := k.read(ctx)
		if err != nil {
			k.Log.V(1).Info("cannot check the durability settings", "error", err.Error())
			continue
		}
		k.report(found)
		for _, d := range found {
			err = errors.Join(err, k.restore(ctx, d))
		}
		if err != nil && !failing {
			k.Log.Error(err, "cannot restore durability; retrying")
		}
		failing = err != nil
	}
	return nil
}

// read returns the unsafe states that the user has not configured.
func (k *DurabilityKeeper) read(ctx context.Context) (found []protocol.Deviation, _ error) {
	var names []string
	for _, s := range durableSettings {
		names = append(names, s.name)
	}
	values, err := mysql.ReadDurability(ctx, k.Server, names)
	if err != nil {
		return nil, err
	}
	for _, s := range durableSettings {
		value, exists := values[s.name]
		if !exists || s.isSafe(value) {
			continue
		}
		configured, err := k.Configured(s.name)
		if err != nil {
			return nil, err
		}
		if chosen := slices.ContainsFunc(configured, func(v string) bool { return !s.isSafe(v) }); !chosen {
			found = append(found, protocol.Deviation{Variable: s.name, Kind: protocol.DeviationUnsafe, Expected: s.safe[0], Actual: value})
		}
	}
	return found, nil
}

func (k *DurabilityKeeper) report(found []protocol.Deviation) {
	before := k.Deviations()
	if slices.Equal(found, before) {
		return
	}
	for _, d := range found {
		if !slices.Contains(before, d) {
			k.Log.Info("a client has turned durability off; restoring it", "variable", d.Variable, "value", d.Actual, "restored", d.Expected)
		}
	}
	k.found.Store(&found)
	k.Changed()
}

func (k *DurabilityKeeper) restore(ctx context.Context, d protocol.Deviation) error {
	if d.Variable == flavor.RedoLogStatus {
		return mysql.EnableRedoLog(ctx, k.Server)
	}
	return k.SetGlobal(ctx, flavor.SetGlobal(d.Variable, d.Expected), d.Variable)
}
