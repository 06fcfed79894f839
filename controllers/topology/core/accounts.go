package core

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

const (
	damagedAccountsRemedy = "the primary repairs the internal accounts from the Secrets, and so does a replica that denies its manager. " +
		"If an instance stays listed, delete its Pod: a starting instance repairs itself"
	repairedAccountsRemedy = "the internal accounts were restored from the Secrets; do not change them. If a dump of the mysql schema " +
		"was loaded, it has also replaced root and the application accounts: recreate them (see docs/accounts.md)"
)

// accountsReady sets the condition AccountsReady from the instances' reports, and emits an event when it changes.
func (p *pass) accountsReady() {
	var damaged, repaired []string
	unknown := false
	for _, i := range p.s.Instances {
		switch {
		case !p.isMember(i.Name):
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
		p.reportAccounts(false, api.ReasonAccountsDamaged, api.EventAccountsDamaged, append(damaged, damagedAccountsRemedy))
	case len(repaired) > 0:
		p.reportAccounts(true, api.ReasonAccountsRepaired, api.EventAccountsRepaired, append(repaired, repairedAccountsRemedy))
	default:
		p.noCondition(api.ConditionAccountsReady)
	}
}

func accountDamage(a *protocol.Accounts) string {
	parts := slices.Clone(a.Problems)
	if a.RepairError != "" {
		parts = append(parts, "the repair failed: "+a.RepairError)
	}
	return strings.Join(parts, ", ")
}

// repairState describes a manager that is denied at start and can repair its accounts.
func repairState(a *protocol.Accounts) string {
	if a.RepairError != "" {
		return "the repair of the internal accounts failed: " + a.RepairError
	}
	return "the manager is repairing the internal accounts from the Secrets"
}

func (p *pass) reportAccounts(ready bool, reason, event string, parts []string) {
	message := strings.Join(parts, "; ")
	if old := meta.FindStatusCondition(p.c.Status.Conditions, api.ConditionAccountsReady); old == nil || old.Message != message {
		p.warn(event, "%s", message)
	}
	p.condition(api.ConditionAccountsReady, ready, reason, message)
}
