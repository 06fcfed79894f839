package declared

import (
	"context"
	"errors"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor/grantsql"
	"cnmsql.co/operator/instance/internal/accounts/plan"
	"cnmsql.co/operator/instance/protocol"
)

// applyWithCompanions applies a declared account and those that it implies.
func (a *Applier) applyWithCompanions(ctx context.Context, generation int64, server plan.Server, want plan.Want, host string) ([]string, error) {
	have, err := a.readAccount(ctx, want.Name, "")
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
		if err != nil && (!companion || !isConflict(err)) {
			return changes, err
		}
	}
	return changes, nil
}

func isConflict(err error) bool {
	refusal, ok := errors.AsType[*plan.Refusal](err)
	return ok && refusal.Outcome == protocol.ItemConflict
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

// unusable returns why an account that was just applied cannot log in; empty if it can.
func (a *Applier) unusable(ctx context.Context, want plan.Want) (string, error) {
	have, err := a.readAccount(ctx, want.Name, string(want.Password))
	if err != nil {
		return "", err
	}
	return want.Unusable(have), nil
}
