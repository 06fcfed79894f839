package upgrade

import (
	"context"
	"database/sql"
	"fmt"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// Interval is the usual time between two readings.
	Interval    = time.Second
	readTimeout = 10 * time.Second
	// maxAccounts bounds the names that are reported for one plugin.
	maxAccounts = 5
)

// Inspector reads what could block a change of series. Set the exported fields before Run.
type Inspector struct {
	// Wanted reports whether a rollout is open and the server is a running primary.
	Wanted func() bool
	// Ask is mysql.Server.Ask, whose connection role changes do not use.
	Ask func(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect  *flavor.Dialect
	Interval time.Duration

	latest atomic.Pointer[protocol.Upgrade]
	// prepared are the XA transactions of the previous reading; nil before the first.
	prepared map[string]bool
}

// Report returns the latest reading, without DataVersion.
func (i *Inspector) Report() protocol.Upgrade {
	if latest := i.latest.Load(); latest != nil {
		return *latest
	}
	return protocol.Upgrade{}
}

// Run reads until ctx ends.
func (i *Inspector) Run(ctx context.Context) error {
	for clock.Tick(ctx, i.Interval) {
		i.latest.Store(i.step(ctx))
	}
	return nil
}

func (i *Inspector) step(ctx context.Context) *protocol.Upgrade {
	if !i.Wanted() {
		i.prepared = nil
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	lasting, known, err := i.lastingXA(ctx)
	if err != nil {
		return &protocol.Upgrade{Error: "listing prepared XA transactions: " + err.Error()}
	}
	if !known {
		return nil
	}
	plugins, err := i.authentication(ctx)
	if err != nil {
		return &protocol.Upgrade{Error: "listing accounts: " + err.Error()}
	}
	return &protocol.Upgrade{Facts: &protocol.UpgradeFacts{Authentication: plugins, PreparedXA: lasting}}
}

// lastingXA counts the transactions that were already prepared at the previous reading. An application that uses XA
// has others all the time, for a moment each.
func (i *Inspector) lastingXA(ctx context.Context) (lasting int, known bool, err error) {
	now := map[string]bool{}
	err = i.Ask(ctx, i.Dialect.OrDefault().Accounts.PreparedXA, func(_ []string, values []sql.RawBytes) {
		xid := fmt.Sprintf("%q", values)
		if now[xid] = true; i.prepared[xid] {
			lasting++
		}
	})
	if err != nil {
		return 0, false, err
	}
	known = i.prepared != nil || len(now) == 0
	i.prepared = now
	return lasting, known, nil
}

func (i *Inspector) authentication(ctx context.Context) ([]protocol.PluginAccounts, error) {
	query := i.Dialect.OrDefault().Accounts.Plugins
	if query == "" {
		return nil, nil
	}
	var all []protocol.PluginAccounts
	err := i.Ask(ctx, query, func(_ []string, values []sql.RawBytes) {
		if plugin := string(values[0]); len(all) == 0 || all[len(all)-1].Plugin != plugin {
			all = append(all, protocol.PluginAccounts{Plugin: plugin})
		}
		last := &all[len(all)-1]
		if last.Count++; last.Count <= maxAccounts {
			last.Accounts = append(last.Accounts, string(values[1])+"@"+string(values[2]))
		}
	})
	return all, err
}
