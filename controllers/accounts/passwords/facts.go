package passwords

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/internal/protocol"
)

// facts are the inputs of a decision.
type facts struct {
	cluster *api.Cluster
	now     time.Time
	secrets []credentials.Login
	// record is the stored one, and version that of the request made from it.
	record  record
	version string
	// reports has the instances that are reachable.
	reports map[string]*protocol.Report
	// oldestBackup is when the oldest unfinished backup Job was created; zero for none.
	oldestBackup time.Time
}

func internal(account string) bool {
	return account == api.BuiltinControl || account == api.BuiltinReplication
}

// members returns the instances that a change must reach. A diverged one gets it when it is re-cloned.
func (f facts) members() []string {
	s := &f.cluster.Status
	return slices.DeleteFunc(slices.Clone(s.InstanceNames), func(name string) bool { return slices.Contains(s.DivergedInstances, name) })
}

func (f facts) membersWhere(match func(instance string) bool) []string {
	return slices.DeleteFunc(f.members(), func(name string) bool { return !match(name) })
}

func (f facts) running(instance string) bool {
	r := f.reports[instance]
	return r != nil && r.MySQL != nil && r.Provision == nil
}

// answer returns what an instance reports about the stored record; it is empty until the instance has checked it.
func (f facts) answer(instance string) protocol.PasswordsReport {
	if r := f.reports[instance]; r != nil && r.Passwords != nil && r.Passwords.Version == f.version {
		return *r.Passwords
	}
	return protocol.PasswordsReport{}
}

func (f facts) onPrimary(account string) protocol.PasswordReport {
	return f.answer(f.cluster.Status.CurrentPrimary).Accounts[account]
}

// primaryIdle reports whether the primary has seen the stored record and has no statement to run for it.
func (f facts) primaryIdle() bool {
	a := f.answer(f.cluster.Status.CurrentPrimary)
	for name, e := range f.record.Accounts {
		if p, seen := a.Accounts[name]; e.Phase != protocol.PhaseStable && (!seen || p.Pending) {
			return false
		}
	}
	return f.record.SuperuserPhase == protocol.PhaseStable || f.hasSuperuser(f.cluster.Status.CurrentPrimary) || a.SuperuserError != ""
}

func (f facts) hasSuperuser(instance string) bool {
	has := f.answer(instance).Superuser
	return has != nil && *has == f.record.Superuser
}

// maxReconnectLag bounds the lag of a replica that is told to reconnect. Some flavors must apply their whole relay log
// first, and acknowledge no commit meanwhile.
const maxReconnectLag = 2 // seconds

// mustReconnect reports whether a replica has the new replication password and does not log in with it yet.
func (f facts) mustReconnect(instance string) bool {
	p := f.answer(instance).Accounts[api.BuiltinReplication]
	return p.Accepted && !p.InUse && f.running(instance)
}

// caughtUp reports whether a replica may reconnect. A delayed one never catches up, and no commit waits for one that is
// never promoted.
func (f facts) caughtUp(instance string) bool {
	r := f.reports[instance].MySQL.Replication
	if r != nil && r.Connected && (r.Delayed() || f.cluster.Spec.NeverPromotes(instance)) {
		return true
	}
	return r != nil && r.Connected && r.SQLRunning && r.SecondsBehind != nil && *r.SecondsBehind <= maxReconnectLag
}
