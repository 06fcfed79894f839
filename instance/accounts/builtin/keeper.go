package builtin

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/protocol"
)

const (
	defaultInterval = 2 * time.Second
	// repairShown is how long a repair stays in the report.
	repairShown = time.Hour
)

// Options configure a Keeper.
type Options struct {
	Server *mysql.Server
	// Accounts returns the control account and the replication account, as the Secrets have them now.
	Accounts func() (control, replication Account, err error)
	// Awaiting reports whether better passwords than those of Accounts are about to arrive, so that a denied login at
	// start is not repaired yet; nil for never.
	Awaiting func() bool
	// ReplicationPasswords returns every password that a replica may try; nil if they are not to be checked at start.
	ReplicationPasswords func() []string
	// RootPassword returns root's password, as its Secret has it now.
	RootPassword func() (string, error)
	// Running reports whether the server answers and its data is complete, Primary whether it is the writable primary.
	Running, Primary func() bool
	// Outside is nil unless the server belongs to a replication group. It reports whether the server is not a member
	// now, and returns the replication password with which members connect.
	Outside func() (password string, outside bool)
	// Restart is mysqld.Supervisor's.
	Restart func(within time.Duration)
	Reaper  *mysqld.Reaper
	// RunDir takes the socket of the server that repairs.
	RunDir string
	// Changed is called when Report has changed.
	Changed func()
	Log     logr.Logger
	// Interval is the time between two checks. Default: 2 s.
	Interval time.Duration
}

// Keeper checks the internal accounts of one server and repairs them.
type Keeper struct {
	o Options

	mu         sync.Mutex
	report     protocol.Accounts
	repairedAt time.Time
	// starts counts the server's starts.
	starts int
	// tried are the credentials of the last offline repair, until the accounts are intact. pending: it has yet to run.
	tried   []Account
	pending bool
}

// NewKeeper returns a Keeper. Its AwaitLogin and BeforeStart belong in the Supervisor's Ready and Prepare.
func NewKeeper(o Options) *Keeper {
	o.Interval = cmp.Or(o.Interval, defaultInterval)
	return &Keeper{o: o}
}

// Report returns the state of the accounts.
func (k *Keeper) Report() *protocol.Accounts {
	k.mu.Lock()
	defer k.mu.Unlock()
	report := k.report
	if time.Since(k.repairedAt) > repairShown {
		report.Repaired = nil
	}
	return &report
}

// wanted returns the accounts, the control account first.
func (k *Keeper) wanted() ([]Account, error) {
	control, replication, err := k.o.Accounts()
	if err == nil {
		err = cmp.Or(control.Validate(), replication.Validate())
	}
	if err != nil {
		return nil, fmt.Errorf("a Secret is unusable: %w", err)
	}
	return []Account{control, replication}, nil
}

// found records the result of an inspection.
func (k *Keeper) found(now []string) {
	k.mu.Lock()
	changed := !slices.Equal(k.report.Problems, now)
	k.report.Problems = now
	if len(now) == 0 {
		k.report.RepairError, k.tried, k.pending = "", nil, false
	}
	k.mu.Unlock()
	if !changed {
		return
	}
	if len(now) > 0 {
		k.o.Log.Info("internal accounts are damaged", "problems", now)
	}
	k.o.Changed()
}

// repaired records that the problems found last are gone.
func (k *Keeper) repaired() {
	k.mu.Lock()
	was := k.report.Problems
	if len(was) > 0 {
		k.report, k.repairedAt = protocol.Accounts{Repaired: was}, time.Now()
	}
	k.mu.Unlock()
	k.o.Log.Info("set the internal accounts from the Secrets", "problems", was)
	k.o.Changed()
}

// failed records why there was no repair.
func (k *Keeper) failed(err error) {
	k.mu.Lock()
	changed := k.report.RepairError != err.Error()
	k.report.RepairError = err.Error()
	k.mu.Unlock()
	if changed {
		k.o.Log.Error(err, "repairing the internal accounts")
		k.o.Changed()
	}
}
