package declared

import (
	"context"
	"errors"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
)

const (
	// removedEvery is how often an instance looks for removed accounts.
	removedEvery = 2 * time.Second
	// blockedPause follows a read that timed out. Its thread stays in the server for as long as the grant tables are locked.
	blockedPause = time.Minute
)

// owned has the declared accounts of a server, and whether each has been removed.
type owned map[grantsql.Name]bool

// endRemovedSessions ends the sessions of each account that is removed or dropped, until ctx ends. Neither a lock nor
// DROP USER does that, and KILL does not replicate.
func (a *Applier) endRemovedSessions(ctx context.Context) {
	var known owned
	for pause := removedEvery; clock.Tick(ctx, pause); {
		now, err := a.readOwned(ctx)
		if err == nil {
			err = a.endSessions(ctx, now.lostSince(known), now)
		}
		if pause = removedEvery; errors.Is(err, context.DeadlineExceeded) {
			pause = blockedPause
		}
		if err != nil {
			a.o.Log.V(1).Info("cannot end the sessions of removed accounts", "error", err.Error())
			continue
		}
		known = now
	}
}

func (a *Applier) readOwned(ctx context.Context) (owned, error) {
	rows, err := a.rows(ctx, "the declared accounts", a.d.ReadOwned)
	if err != nil && !mysql.MissingTable(err) {
		return nil, err
	}
	out := owned{}
	for _, row := range rows {
		if !api.ReservedAccount(row[0]) {
			out[grantsql.Name{User: row[0], Host: row[1]}] = row[2] == "1"
		}
	}
	return out, nil
}

// lostSince returns the accounts that have been removed, or are no longer listed, since an earlier read. The process
// list does not tell apart two accounts of one name. So each is returned once, and a manager that has just started, with
// before nil, leaves out a name that is still in use.
func (o owned) lostSince(before owned) []grantsql.Name {
	var lost []grantsql.Name
	for n, removed := range o {
		if removed && !before[n] && (before != nil || !o.inUse(n.User)) {
			lost = append(lost, n)
		}
	}
	for n, removed := range before {
		if _, listed := o[n]; !listed && !removed {
			lost = append(lost, n)
		}
	}
	return lost
}

// shadowing returns the hosts of the removed accounts that the server prefers to n for some of n's clients.
func (o owned) shadowing(n grantsql.Name) (hosts []string) {
	for other, removed := range o {
		if removed && other.User == n.User && grants.HostIncludes(n.Host, other.Host) {
			hosts = append(hosts, other.Host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// inUse reports whether an account with this user name has not been removed.
func (o owned) inUse(user string) bool {
	for n, removed := range o {
		if n.User == user && !removed {
			return true
		}
	}
	return false
}

// endSessions kills the sessions that may have logged in to the lost accounts. It skips one that has only lost its mark.
func (a *Applier) endSessions(ctx context.Context, lost []grantsql.Name, now owned) error {
	for _, n := range lost {
		if !now[n] {
			if exists, err := a.exists(ctx, n); err != nil {
				return err
			} else if exists {
				continue
			}
		}
		if err := a.o.Server.KillUser(ctx, n.User, func(client string) bool { return grants.MayMatch(n.Host, client) }); err != nil {
			return err
		}
	}
	return nil
}
