package declared

import (
	"context"
	"errors"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

// applyWithCompanions applies a declared account and those that it implies.
func (a *Applier) applyWithCompanions(ctx context.Context, generation int64, server plan.Server, want plan.Want, host string) ([]string, error) {
	have, err := a.readAccount(ctx, want.Name, string(want.Password))
	if err != nil {
		return nil, err
	}
	companions, exists := want.Companions(host, have), have.Exists
	// An existing account comes first, because it may have another owner. A new one comes last, so that it exists without
	// its companions only if an older manager created it.
	order := append(slices.Clone(companions), want)
	if exists {
		order = append([]plan.Want{want}, companions...)
	}
	var changes []string
	for _, w := range order {
		companion := w.Name != want.Name
		if companion && exists && !w.Absent {
			if diverts, err := a.wouldDivert(ctx, w.Name); err != nil {
				return changes, err
			} else if diverts {
				continue
			}
		}
		done, err := a.applyAccount(ctx, generation, server, w)
		for _, change := range done {
			if companion {
				change += " (host " + w.Name.Host + ")"
			}
			changes = append(changes, change)
		}
		if err != nil && (!companion || !refused(err, protocol.ItemConflict, protocol.ItemNeedsPassword)) {
			return changes, err
		}
	}
	return changes, nil
}

// applyAtFormerHosts makes the accounts that exist at these hosts copies of a declared one.
func (a *Applier) applyAtFormerHosts(ctx context.Context, generation int64, server plan.Server, want plan.Want, hosts []string) ([]string, error) {
	var changes []string
	for _, host := range hosts {
		former := server.AtFormerHost(want, host)
		if exists, err := a.exists(ctx, former.Name); err != nil {
			return changes, err
		} else if !exists {
			continue
		}
		done, err := a.applyWithCompanions(ctx, generation, server, former, former.Name.Host)
		for _, change := range done {
			changes = append(changes, change+" (former host "+host+")")
		}
		if err != nil && !refused(err, protocol.ItemConflict) {
			return changes, err
		}
	}
	return changes, nil
}

// refused reports whether err is a Refusal with one of the outcomes.
func refused(err error, outcomes ...protocol.ItemOutcome) bool {
	refusal, ok := errors.AsType[*plan.Refusal](err)
	return ok && slices.Contains(outcomes, refusal.Outcome)
}

// wouldDivert reports whether creating an account would take clients from the one with the same name at any host.
func (a *Applier) wouldDivert(ctx context.Context, n grantsql.Name) (bool, error) {
	if exists, err := a.exists(ctx, n); err != nil || exists {
		return false, err
	}
	return a.exists(ctx, grantsql.Name{User: n.User, Host: api.AnyHost})
}

func (a *Applier) exists(ctx context.Context, n grantsql.Name) (bool, error) {
	rows, err := a.rows(ctx, "the account", a.d.ReadAccount(n))
	return len(rows) > 0, err
}
