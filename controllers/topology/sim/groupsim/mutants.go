package groupsim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role/member"
)

// Rules are the decisions of a world: the shipped functions, or wrappers that change their input.
type Rules struct {
	Core   func(snapshot.Snapshot) plan.Decision
	Member func(*member.Memory, member.Facts, member.Intent) member.Decision
	// sparesHung turns off the kill of a hung mysqld.
	sparesHung bool
}

// Shipped returns the rules of the product.
func Shipped() *Rules { return &Rules{Core: decide.Run, Member: member.Decide} }

// Mutant is the rules with one guard removed.
type Mutant struct {
	// Name is the defect, and Check the one that it violates.
	Name, Check string
	change      func(*Rules)
	// scene are faults in which the guard matters, for three instances.
	scene []Fault
}

// Plan returns the plan of a seed that looks for the mutant.
func (m Mutant) Plan(seed uint64) Plan {
	rules := Shipped()
	m.change(rules)
	config := Config{Instances: 3, AutoRejoinTries: api.DefaultAutoRejoinTries, AutoReinit: m.Check == checkReclone}
	return Plan{Config: config, Faults: m.scene, Seed: seed, Rules: rules}
}

// Mutants are all of them.
var Mutants = []Mutant{
	{"attempt not synced", checkOnce, forgetAttempt, []Fault{
		{Kind: KillAll},
		{Kind: BlindOperator, During: DuringBootstrap, For: 40 * time.Second},
		{Kind: KillManager, During: DuringBootstrap},
	}},
	{"silent instance ignored", checkOneGroup, ignoreSilent, []Fault{
		{Kind: IsolateMost, For: time.Minute},
	}},
	{"one report trusted", checkStatus, trustOneReport, []Fault{
		{Kind: SlowNode, For: 30 * time.Second},
		{Kind: Switchover, At: time.Second},
	}},
	{"excluded compared with the primary", checkSameHistory, compareWithPrimary, []Fault{
		{Kind: LagMember, A: 2, For: 5 * time.Second},
		{Kind: PowerOffMost, At: 4 * time.Second, For: 2 * time.Minute},
		{Kind: Recover, For: 2 * time.Minute},
	}},
	{"recoveries only in the status", checkSameHistory, forgetHistory, []Fault{
		{Kind: LagMember, A: 2, For: 5 * time.Second},
		{Kind: PowerOffMost, At: 4 * time.Second, For: 2 * time.Minute},
		{Kind: Recover, For: 90 * time.Second},
		{Kind: LoseStatus, At: 100 * time.Second},
	}},
	{"excluded re-cloned automatically", checkReclone, recloneExcluded, []Fault{
		{Kind: LagMember, A: 2, For: 5 * time.Second},
		{Kind: PowerOffMost, At: 4 * time.Second, For: 2 * time.Minute},
		{Kind: Recover, For: 2 * time.Minute},
	}},
	{"hung server not killed", checkResumes, func(r *Rules) { r.sparesHung = true }, []Fault{{Kind: hangCommits, Lasts: true}}},
	{"read-only primary left alone", checkResumes, neverReassert, []Fault{{Kind: makeReadOnly, Lasts: true}}},
	{"unreachable elected primary kept", checkResumes, replaceOnlyNamed, []Fault{
		{Kind: CutOperator, A: 1, Lasts: true},
		{Kind: KillServer, At: time.Second},
	}},
	{"deleted primary expected to hand over", checkResumes, awaitDeleted, []Fault{
		{Kind: CutAPI, Lasts: true},
		{Kind: DeletePod, At: time.Second},
	}},
}

// neverReassert does not notice that the primary is read-only.
func neverReassert(r *Rules) {
	r.Member = func(m *member.Memory, f member.Facts, i member.Intent) member.Decision {
		if f.MySQL != nil && f.MySQL.Group.Primary() == f.Instance {
			f.MySQL.ReadOnly, f.MySQL.SuperReadOnly = false, false
		}
		return member.Decide(m, f, i)
	}
}

// replaceOnlyNamed switches over only from the primary that the status names.
func replaceOnlyNamed(r *Rules) {
	r.Member = func(m *member.Memory, f member.Facts, i member.Intent) member.Decision {
		if i.Switchover != nil && f.MySQL != nil && f.MySQL.Group.Primary() != i.Switchover.From {
			i.Switchover = nil
		}
		return member.Decide(m, f, i)
	}
}

// awaitDeleted assumes that the manager of a deleted Pod knows of the deletion.
func awaitDeleted(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Instances = slices.Clone(s.Instances)
		if i := s.Instance(s.Cluster.Status.CurrentPrimary); i.Stopping() && i.Report != nil {
			i.Report = new(*i.Report)
			i.Report.Stopping = true
		}
		return decide.Run(s)
	}
}

// forgetAttempt loses the record of a bootstrap when the manager's process exits.
func forgetAttempt(r *Rules) {
	r.Member = func(m *member.Memory, f member.Facts, i member.Intent) member.Decision {
		f.Recorded = ""
		return member.Decide(m, f, i)
	}
}

// forgetHistory keeps no record of the recoveries on the volumes.
func forgetHistory(r *Rules) {
	r.Member = func(m *member.Memory, f member.Facts, i member.Intent) member.Decision {
		f.History, f.NoHistory = nil, false
		return member.Decide(m, f, i)
	}
}

// ignoreSilent restarts the group without waiting for unreachable instances.
func ignoreSilent(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		if transitionOf(&s.Cluster.Status).Kind != api.TransitionBootstrap || s.Cluster.Status.CurrentPrimary == "" {
			return decide.Run(s)
		}
		admitted := s.Cluster.Status.GroupReplication.Admitted
		s.Cluster = s.Cluster.DeepCopy()
		g := s.Cluster.Status.GroupReplication
		g.Admitted = slices.DeleteFunc(g.Admitted, func(name string) bool { return !s.Instance(name).Running() })
		d := decide.Run(s)
		if !d.Refresh {
			d.Status.GroupReplication.Admitted = admitted
		}
		return d
	}
}

// trustOneReport believes an instance that calls itself the new primary, whatever the others report.
func trustOneReport(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		n := slices.IndexFunc(s.Instances, func(i snapshot.Instance) bool {
			return i.Name != s.Cluster.Status.CurrentPrimary && i.Report != nil && i.Report.Role.Name == member.Primary
		})
		if n < 0 {
			return decide.Run(s)
		}
		trusted := s.Instances[n].Report.Group()
		s.Instances = slices.Clone(s.Instances)
		for n, i := range s.Instances {
			if i.Running() && trusted.Member(i.Name) != nil {
				report, facts := *i.Report, *i.Report.MySQL
				facts.Group, report.MySQL, s.Instances[n].Report = trusted, &facts, &report
			}
		}
		return decide.Run(s)
	}
}

// compareWithPrimary readmits an excluded instance if the live primary has all of its GTIDs.
func compareWithPrimary(r *Rules) {
	forgetHistory(r) // which is a second guard
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		if primary := s.Instance(s.Cluster.Status.CurrentPrimary); primary.Running() && primary.Report.Group().Serves() {
			s.Cluster = s.Cluster.DeepCopy()
			excluded := groupStatus(&s.Cluster.Status).Excluded
			for n := range excluded {
				excluded[n].GTIDSet = primary.Report.MySQL.Held().String()
			}
		}
		return decide.Run(s)
	}
}
