package decide

import (
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// explainBypassedReadOnly reports the accounts that read_only does not stop. They can write on a replica or a demoted
// primary, so a single writer is no longer guaranteed.
func explainBypassedReadOnly(p *plan.Plan) {
	var accounts, instances []string
	for n := range p.Snapshot.Instances {
		if i := &p.Snapshot.Instances[n]; p.IsMember(i.Name) && i.Running() && len(i.Report.MySQL.ReadOnlyBypassedBy) > 0 {
			accounts, instances = append(accounts, i.Report.MySQL.ReadOnlyBypassedBy...), append(instances, i.Name)
		}
	}
	if len(accounts) == 0 {
		return
	}
	slices.Sort(accounts)
	text := "read_only does not stop " + strings.Join(slices.Compact(accounts), ", ") + " from writing on " + strings.Join(instances, ", ") +
		"; on the primary, revoke READ_ONLY ADMIN from these accounts or drop them"
	if p.Outcome.Phase == api.PhaseReady {
		p.Outcome.Phase, p.Outcome.Reason = api.PhaseDegraded, api.ReasonReadOnlyBypassed
	}
	p.AddNote(text)
}
