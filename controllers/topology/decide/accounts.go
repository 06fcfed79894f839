package decide

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

const (
	damagedAccountsRemedy = "the primary repairs the internal accounts from the Secrets, and so does a replica that denies its manager. " +
		"If an instance stays listed, delete its Pod: a starting instance repairs itself"
	repairedAccountsRemedy = "the internal accounts were restored from the Secrets; do not change them. If a dump of the mysql schema " +
		"was loaded, it has also replaced root and the application accounts: recreate them (see docs/troubleshooting.md)"
)

// accountsReady sets the condition AccountsReady from the instances' reports, and emits an event when it changes.
func accountsReady(p *plan.Plan) {
	var damaged, repaired []string
	unknown := false
	for _, i := range p.Snapshot.Instances {
		switch {
		case !p.IsMember(i.Name):
		case i.Report == nil:
			unknown = unknown || !i.Asked && i.Pod != nil
		case i.Report.Accounts == nil:
		case len(i.Report.Accounts.Problems) > 0 || i.Report.Server.LoginRefused && i.Report.Accounts.RepairError != "":
			damaged = append(damaged, i.Name+": "+accountDamage(i.Report.Accounts))
		}
		if i.Report != nil && i.Report.Accounts != nil && len(i.Report.Accounts.Repaired) > 0 {
			repaired = append(repaired, i.Name+" reported: "+strings.Join(i.Report.Accounts.Repaired, ", "))
		}
	}
	switch {
	case unknown:
		// An operator that has just started keeps the condition, so that it repeats no event.
	case len(damaged) > 0:
		reportAccounts(p, false, api.ReasonAccountsDamaged, api.EventAccountsDamaged, append(damaged, damagedAccountsRemedy))
	case len(repaired) > 0:
		reportAccounts(p, true, api.ReasonAccountsRepaired, api.EventAccountsRepaired, append(repaired, repairedAccountsRemedy))
	default:
		p.RemoveCondition(api.ConditionAccountsReady)
	}
}

func accountDamage(a *protocol.Accounts) string {
	parts := slices.Clone(a.Problems)
	if a.RepairError != "" {
		parts = append(parts, "the repair failed: "+a.RepairError)
	}
	return strings.Join(parts, ", ")
}

func reportAccounts(p *plan.Plan, ready bool, reason, event string, parts []string) {
	message := strings.Join(parts, "; ")
	if old := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionAccountsReady); old == nil || old.Message != message {
		p.Warn(event, "%s", message)
	}
	p.SetCondition(api.ConditionAccountsReady, ready, reason, message)
}
