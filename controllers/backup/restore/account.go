package restore

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

// recheckAccount is how often the account is compared with the server while the primary stays the same.
const recheckAccount = 30 * time.Second

// declare applies an account on the primary. Only an owner of the kind Cluster may grant the definer privileges.
func (p *pass) declare(ctx context.Context, a protocol.DeclaredAccount) (protocol.ItemOutcome, state) {
	c := p.cluster
	result, err := p.instances.Declare(ctx, client.ObjectKeyFromObject(c), c.Status.CurrentPrimary, protocol.Declaration{
		Generation: c.Status.CurrentPrimaryGeneration, Accounts: []protocol.DeclaredAccount{a},
		Owner: protocol.Owner{Kind: protocol.OwnerCluster, Name: c.Name + "/restore"}, Adopt: true,
	})
	if err != nil || len(result.Accounts) != 1 {
		return protocol.ItemBusy, statef(api.ReasonNoPrimary, "the primary %s has not applied the account %s: %v", c.Status.CurrentPrimary, a.Name, err)
	}
	item := result.Accounts[0]
	if item.Outcome == protocol.ItemApplied && item.Unusable == "" {
		return item.Outcome, state{}
	}
	return item.Outcome, statef(api.ReasonServerRefused, "the account %s is not ready: %s", a.Name, cmp.Or(item.Message, item.Unusable))
}

// admitJob gives a running Job its account, again after each failover, which may have lost it. It returns why the Job
// cannot log in.
func (p *pass) admitJob(ctx context.Context, name string) (state, error) {
	if why := cmp.Or(unavailable(p.cluster, p.reports), upgrading(p.cluster, p.reports)); why != (state{}) {
		return why, nil
	}
	key := client.ObjectKeyFromObject(p.restore)
	m, _ := p.memory.Get(key)
	declared := fmt.Sprint(name, " ", p.cluster.Status.CurrentPrimary, " ", p.cluster.Status.CurrentPrimaryGeneration)
	if m.declared == declared && p.now().Sub(m.declaredAt) < recheckAccount {
		return state{}, nil
	}
	started, err := p.jobs.Task(ctx, key.Namespace, name)
	if err != nil || started == nil || started.Restore == nil {
		return statef(api.ReasonSecretMissing, "Secret %s is missing or incomplete; delete Job %s", name, name), err
	}
	// The privileges follow from the Restore alone: whoever can edit the Secret must not be able to widen them.
	job := task(p.restore)
	job.Cluster.Password = started.Restore.Cluster.Password
	var why state
	for _, account := range grants.RestoreAccounts(job) {
		var outcome protocol.ItemOutcome
		if outcome, why = p.declare(ctx, account); outcome != protocol.ItemInvalid {
			break
		}
	}
	if why == (state{}) {
		m.declared, m.declaredAt = declared, p.now()
		p.memory.Put(key, m)
	}
	return why, nil
}

// dropAccount returns why the account still exists.
func (p *pass) dropAccount(ctx context.Context) state {
	if why := unavailable(p.cluster, p.reports); why != (state{}) {
		return why
	}
	_, why := p.declare(ctx, protocol.DeclaredAccount{Name: task(p.restore).Cluster.User, Absent: true})
	return why
}
