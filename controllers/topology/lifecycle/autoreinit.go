package lifecycle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
)

// The rule codes of a repair that no entry of AutoReinitRules or ReinitRules holds back.
const (
	// CodeCheckingReplacement waits for the dry run of the new Pod and PVCs.
	CodeCheckingReplacement = "CheckingReplacement"
	// CodeSavingErrant waits for the copy of the errant transactions.
	CodeSavingErrant = "SavingErrantTransactions"
	// CodeErrantNotSaved refuses to discard errant transactions that have no complete copy.
	CodeErrantNotSaved = "ErrantTransactionsNotSaved"
)

// cloneLostAfter is how long a re-cloned instance may be unreachable before its repair counts as failed.
const cloneLostAfter = 10 * time.Minute

func repairsEnabled(p *plan.Plan) bool {
	f := p.Cluster.Spec.FailoverPolicy
	return f != nil && len(f.AutoReinit) > 0 && p.Status.CurrentPrimary != ""
}

// trackRepairs updates status.autoReinit from the snapshot, and cancels the automatic re-clones that have deleted no
// data yet and are no longer allowed. It starts none.
func trackRepairs(p *plan.Plan) {
	if repairsEnabled(p) {
		checkVolumes(p)
	} else {
		p.Status.AutoReinit = nil
	}
	for _, r := range slices.Clone(p.Status.Reinit) {
		if r.Cause == "" || !intact(p, p.InstanceOrEmpty(r.Instance)) {
			continue
		}
		if _, listed := p.Cluster.Spec.AutoReinitAfter(r.Cause); !listed || !checked(p, r.Instance) || r.Instance == p.Status.CurrentPrimary {
			forget(p, r.Instance)
		}
	}
	if !repairsEnabled(p) {
		return
	}
	var next []api.Repair
	for _, name := range p.Status.InstanceNames {
		r := api.Repair{Instance: name, State: api.RepairEnded}
		if before := p.Status.Repair(name); before != nil {
			r = *before
		}
		expireAttempts(p, &r)
		trackErrantCopy(p, &r)
		trackFault(p, &r)
		if r.State != api.RepairEnded || len(r.Attempts) > 0 {
			next = append(next, r)
		}
	}
	p.Status.AutoReinit.Repairs = next
}

// expireAttempts drops the attempts that no longer count. A time in the future counts as now.
func expireAttempts(p *plan.Plan, r *api.Repair) {
	var kept []metav1.Time
	for _, at := range r.Attempts {
		if p.Snapshot.Now.Sub(at.Time) < api.AutoReinitWindow {
			kept = append(kept, notAfterNow(p, at))
		}
	}
	r.Attempts, r.Since = kept, notAfterNow(p, r.Since)
}

func notAfterNow(p *plan.Plan, t metav1.Time) metav1.Time {
	if t.After(p.Snapshot.Now) {
		return metav1.NewTime(p.Snapshot.Now)
	}
	return t
}

// trackFault starts, continues or ends an instance's fault.
func trackFault(p *plan.Plan, r *api.Repair) {
	if p.Discarding(r.Instance) {
		// The faults are those of the old data.
		if r.State != api.RepairRecloning {
			endRepair(r, "you requested its re-clone")
		}
		return
	}
	switch cause := currentFault(p, r); {
	case cause != "" && (cause != r.Cause || !awaitsReclone(r)):
		*r = api.Repair{Instance: r.Instance, Cause: cause, Since: metav1.NewTime(p.Snapshot.Now), State: api.RepairDelayed, Attempts: r.Attempts}
	case cause == "" && awaitsReclone(r):
		endRepair(r, "the fault has ended, or failoverPolicy.autoReinit no longer lists it")
	case r.State != api.RepairRecloning:
	case r.Instance == p.Status.CurrentPrimary || p.Standing(r.Instance).Replica().Following && p.Instance(r.Instance).Ready():
		endRepair(r, "it is back in service")
	case cloneFailed(p, r.Instance):
		endRepair(r, "it has another problem")
	}
}

// awaitsReclone reports whether an instance has a fault whose re-clone has not started.
func awaitsReclone(r *api.Repair) bool {
	return r.State != api.RepairEnded && r.State != api.RepairRecloning
}

func endRepair(r *api.Repair, message string) {
	if r.State == api.RepairEnded {
		return
	}
	if r.Errant.Open() {
		r.Errant = nil
	}
	r.State, r.Rule, r.Message = api.RepairEnded, "", message
}

// cloneFailed reports whether a re-cloned instance is not expected back by itself.
func cloneFailed(p *plan.Plan, name string) bool {
	i := p.InstanceOrEmpty(name)
	return needsRepair(p, name) || i.Unreachable() && i.Unread >= cloneLostAfter
}

// startRepairs judges each faulty replica, and starts the re-clone of the first that nothing holds back.
func startRepairs(p *plan.Plan) {
	repairs := p.Status.Repairs()
	for n := range repairs {
		if r := &repairs[n]; awaitsReclone(r) && !p.Discarding(r.Instance) {
			judgeRepair(p, r)
			announceRepair(p, r)
		}
	}
	autoReinitCondition(p)
}

func judgeRepair(p *plan.Plan, r *api.Repair) {
	if r.State, r.Rule, r.Message = repairBlocker(p, r); r.Rule != "" {
		if r.Errant.Open() {
			r.Errant = nil // Its timeout must not run out meanwhile.
		}
		if r.Rule == CodeCheckingReplacement {
			refuseUnsaved(p, r)
		}
		return
	}
	if !errantCopyEnded(p, r) {
		r.Rule, r.Message = CodeSavingErrant, "its errant transactions are being saved on "+r.Errant.Holder
		return
	}
	if refuseUnsaved(p, r) {
		return
	}
	r.State, r.Message = api.RepairRecloning, "it is being re-cloned"
	r.Attempts = append(r.Attempts, metav1.NewTime(p.Snapshot.Now))
	startDiscard(p, r.Instance, r.Cause, fmt.Sprintf("automatically (attempt %d of %d), because %s", len(r.Attempts), api.MaxAutoReinits, describeFault(p, r)))
}

// repairBlocker returns the state of a repair, and the code and message of the rule that holds it back; an empty code
// if none does.
func repairBlocker(p *plan.Plan, r *api.Repair) (state api.RepairState, code, message string) {
	for _, rule := range AutoReinitRules {
		if why := rule.keeps(p, r); why != "" {
			return rule.State, rule.Code, why
		}
	}
	// Whatever would refuse a request only delays a repair, because there is no request to remove.
	for _, rule := range ReinitRules {
		if why := rule.keeps(p, r.Instance); why != "" {
			return api.RepairPending, rule.Code, why
		}
	}
	// The snapshot has a dry run only for a repair that the stored status shows as due.
	if stored := p.Cluster.Status.Repair(r.Instance); stored == nil || stored.State != api.RepairPending {
		p.Recheck(plan.Soon)
		return api.RepairPending, CodeCheckingReplacement, "the operator is checking that its Pod and PVCs can be recreated"
	}
	return api.RepairPending, "", ""
}

// announceRepair emits an event when a fault begins, and when its repair is refused or given up.
func announceRepair(p *plan.Plan, r *api.Repair) {
	before := p.Cluster.Status.Repair(r.Instance)
	waits := func(r *api.Repair) bool { return r.State == api.RepairDelayed || r.State == api.RepairPending }
	switch {
	case before != nil && before.Cause == r.Cause && (before.State == r.State || waits(before) && waits(r)):
	case waits(r):
		p.Event(api.ReasonAutoReinitWaits, "%s", describeRepair(r))
	case r.State == api.RepairRefused:
		p.Warn(api.ReasonAutoReinitRefused, "%s", describeRepair(r))
	case r.State == api.RepairGaveUp:
		p.Warn(api.ReasonAutoReinitGaveUp, "%s", describeRepair(r))
	}
}

func describeRepair(r *api.Repair) string {
	switch r.State {
	case api.RepairRefused, api.RepairGaveUp:
		return fmt.Sprintf("%s (%s) is not re-cloned automatically: %s", r.Instance, r.Cause, r.Message)
	case api.RepairDelayed, api.RepairPending:
		return fmt.Sprintf("%s (%s) will be re-cloned automatically: %s", r.Instance, r.Cause, r.Message)
	case api.RepairRecloning, api.RepairEnded:
	}
	return fmt.Sprintf("%s (%s): %s", r.Instance, r.Cause, r.Message)
}

// autoReinitCondition reports all repairs, with the reason of the one that most needs the user.
func autoReinitCondition(p *plan.Plan) {
	const kind = api.ConditionAutoReinitReady
	if !repairsEnabled(p) {
		p.RemoveCondition(kind)
		return
	}
	repairs := p.Status.Repairs()
	var all []string
	for n := range repairs {
		if repairs[n].State != api.RepairEnded {
			all = append(all, describeRepair(&repairs[n]))
		}
	}
	unknown := unknownNodes(p)
	message := strings.Join(append(all, unknown...), "; ")
	has := func(state api.RepairState) bool {
		return slices.ContainsFunc(repairs, func(r api.Repair) bool { return r.State == state })
	}
	switch {
	case has(api.RepairGaveUp):
		p.SetCondition(kind, false, api.ReasonAutoReinitGaveUp, message)
	case has(api.RepairRefused):
		p.SetCondition(kind, false, api.ReasonAutoReinitRefused, message)
	case has(api.RepairRecloning):
		p.SetCondition(kind, true, api.ReasonReinitialising, message)
	case message != "":
		p.SetCondition(kind, true, api.ReasonAutoReinitWaits, message)
	default:
		p.SetCondition(kind, true, api.ReasonHealthy, "no replica has a fault that failoverPolicy.autoReinit lists")
	}
}

// beingCloned reports whether an instance is getting its data, for any reason, and has not failed.
func beingCloned(p *plan.Plan, name string) bool {
	if r := p.Status.Repair(name); p.Discarding(name) || r != nil && r.State == api.RepairRecloning {
		return true
	}
	i := p.Instance(name)
	problem, _ := health.Problem(i)
	return i.DataGone() && problem == ""
}
