package passwords

import (
	"reflect"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/internal/protocol"
)

const (
	root, app, replication, control = api.BuiltinRoot, api.BuiltinApp, api.BuiltinReplication, api.BuiltinControl
	stable, add, use, discard       = protocol.PhaseStable, protocol.PhaseAdd, protocol.PhaseUse, protocol.PhaseDiscard
)

var (
	start = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	users = map[string]string{root: "root", app: "app", replication: api.AccountReplication, control: api.AccountControl}
)

func aCluster() *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid"}}
	c.Default()
	c.Status = api.ClusterStatus{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 1, InstanceNames: []string{"c1-1", "c1-2", "c1-3"}}
	return c
}

func aReport(replica bool) *protocol.Report {
	r := &protocol.Report{MySQL: &protocol.MySQL{}}
	if replica {
		r.MySQL.Replication = &protocol.Replication{Connected: true, SQLRunning: true, SecondsBehind: new(int64(0))}
	}
	return r
}

// converged is a healthy Cluster in which every password is "old".
func converged() *facts {
	f := &facts{cluster: aCluster(), now: start, version: "v", reports: map[string]*protocol.Report{}}
	f.record = record{ClusterUID: "uid", Accounts: map[string]entry{}}
	for _, account := range []string{root, app, replication, control} {
		f.secrets = append(f.secrets, credentials.Login{
			Account: account, Secret: "c1-" + account, Usable: true, User: users[account], Password: "old", ResourceVersion: "7",
		})
		f.record.Accounts[account] = entry{User: users[account], Current: "old"}
	}
	for _, name := range f.cluster.Status.InstanceNames {
		f.reports[name] = aReport(name != "c1-1")
		f.reports[name].Passwords = &protocol.PasswordsReport{Version: "v", Accounts: map[string]protocol.PasswordReport{}}
	}
	f.reports["c1-1"].Passwords.Checks = map[string]protocol.LoginCheck{root: {}, app: {}}
	return f
}

func (f *facts) secret(account string) *credentials.Login {
	for i := range f.secrets {
		if f.secrets[i].Account == account {
			return &f.secrets[i]
		}
	}
	return nil
}

// at puts an account in a phase of the change from "old" to "new" that every instance has completed.
func (f *facts) at(account string, phase protocol.RotationPhase) {
	f.secret(account).Password = "new"
	f.record.Accounts[account] = entry{User: users[account], Current: "new", Previous: "old", Phase: phase, UsedSince: start}
	for name := range f.reports {
		f.reported(name, account, protocol.PasswordReport{Accepted: true, HasPrevious: phase != discard, InUse: true})
	}
}

func (f *facts) reported(instance, account string, p protocol.PasswordReport) {
	f.reports[instance].Passwords.Accounts[account] = p
}

func (f *facts) grace(d time.Duration) {
	f.cluster.Spec.PasswordGracePeriod = &metav1.Duration{Duration: d}
}

func TestDecideAnAccount(t *testing.T) {
	type report = protocol.PasswordReport
	for _, tc := range []struct {
		name, account string
		// from is the phase that all instances have completed; stable leaves the Secret unchanged.
		from  protocol.RotationPhase
		given func(*facts)
		// want is the entry as "current previous phase".
		want string
	}{
		{"nothing changes", root, stable, func(*facts) {}, "old"},
		{"the first value is only recorded", root, stable, func(f *facts) { f.record, f.secret(root).Password = record{}, "stale" }, "stale"},
		{"an unusable first value is not recorded", root, stable, func(f *facts) { f.record, f.secret(root).Usable = record{}, false }, ""},
		{"an unusable value changes nothing", root, stable, func(f *facts) { *f.secret(root) = credentials.Login{Account: root} }, "old"},
		{"an unusable value does not stop a change", root, add, func(f *facts) { *f.secret(root) = credentials.Login{Account: root} }, "new old use"},
		{"a changed value starts a change", app, stable, func(f *facts) { f.secret(app).Password = "new" }, "new old add"},
		{"another user name is a new baseline", app, stable, func(f *facts) { f.secret(app).User, f.secret(app).Password = "other", "new" }, "new"},
		{"root needs only the primary", root, stable, func(f *facts) {
			f.secret(root).Password, f.reports["c1-2"], f.reports["c1-3"] = "new", nil, nil
		}, "new old add"},
		{"an unreachable replica blocks control", control, stable, func(f *facts) { f.secret(control).Password, f.reports["c1-2"] = "new", nil }, "old"},
		{"adoption sets root", root, stable, func(f *facts) { f.cluster.Status.AdoptedFrom = "former" }, "old  add"},
		{"adoption sets root once", root, stable, func(f *facts) { f.cluster.Status.AdoptedFrom, f.record.AdoptedFrom = "former", "former" }, "old"},
		{"adoption sets an owner whose Secret was kept", app, stable, func(f *facts) { f.cluster.Status.AdoptedFrom = "former" }, "old  add"},
		{"adoption sets an owner whose Secret comes later", app, stable, func(f *facts) {
			f.cluster.Status.AdoptedFrom, f.record.AdoptedFrom = "former", "former"
			delete(f.record.Accounts, app)
		}, "old  add"},
		{"adoption leaves the internal accounts to the managers", control, stable, func(f *facts) { f.cluster.Status.AdoptedFrom = "former" }, "old"},
		{"adoption sets an owner whose Secret is new", app, stable, func(f *facts) { f.cluster.Status.AdoptedFrom, f.secret(app).Generated = "former", true }, "old  add"},

		{"add ends", control, add, func(*facts) {}, "new old use"},
		{"add waits for the primary", root, add, func(f *facts) { f.reported("c1-1", root, report{Pending: true}) }, "new old add"},
		{"a report about another request does not count", root, add, func(f *facts) { f.reports["c1-1"].Passwords.Version = "earlier" }, "new old add"},
		{"add of root waits for no replica", root, add, func(f *facts) { f.reported("c1-2", root, report{}) }, "new old use"},
		{"add of replication waits for a replica", replication, add, func(f *facts) { f.reported("c1-2", replication, report{}) }, "new old add"},
		{"but not for one that joins", replication, add, func(f *facts) {
			f.reported("c1-2", replication, report{})
			f.reports["c1-2"].MySQL = nil
		}, "new old use"},

		{"use ends", replication, use, func(*facts) {}, "new old discard"},
		{"use lasts for the grace period", app, use, func(f *facts) { f.grace(time.Second) }, "new old use"},
		{"and no longer", app, use, func(f *facts) { f.grace(time.Second); f.now = start.Add(time.Second) }, "new old discard"},
		{"a lost replica does not extend root's", root, use, func(f *facts) { f.reports["c1-2"] = nil }, "new old discard"},
		{"a lost replica extends control's", control, use, func(f *facts) { f.reports["c1-2"] = nil }, "new old use"},
		{"a diverged one does not", control, use, func(f *facts) {
			f.reports["c1-2"], f.cluster.Status.DivergedInstances = nil, []string{"c1-2"}
		}, "new old discard"},
		{"a channel with the previous password extends it", replication, use, func(f *facts) { f.reported("c1-3", replication, report{Accepted: true}) }, "new old use"},
		{"an earlier backup extends it", replication, use, func(f *facts) { f.oldestBackup = start.Add(-time.Hour) }, "new old use"},
		{"a later backup does not", replication, use, func(f *facts) { f.oldestBackup = start.Add(time.Minute) }, "new old discard"},
		{"a new primary that lacks the password gets it first", app, use, func(f *facts) {
			f.cluster.Status.CurrentPrimary = "c1-2"
			f.reported("c1-2", app, report{Pending: true})
		}, "new old use"},

		{"discard ends", control, discard, func(*facts) {}, "new"},
		{"discard waits for every instance", root, discard, func(f *facts) { f.reported("c1-3", root, report{Accepted: true, HasPrevious: true}) }, "new old discard"},

		{"a third value replaces root's second", root, use, func(f *facts) { f.grace(time.Hour); f.secret(root).Password = "third" }, "third new add"},
		{"a third value waits while control's first is in use", control, use, func(f *facts) {
			f.secret(control).Password = "third"
			f.reported("c1-2", control, report{})
		}, "new old use"},
		{"a third value does not wait for the grace period", control, use, func(f *facts) { f.grace(time.Hour); f.secret(control).Password = "third" }, "third new add"},
		{"a third value lets control's add finish", control, add, func(f *facts) { f.secret(control).Password = "third" }, "new old use"},
		{"a corrected value replaces a rejected one", control, add, func(f *facts) {
			f.secret(control).Password = "third"
			f.reported("c1-1", control, report{Error: "policy"})
		}, "third old add"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := converged()
			if tc.from != stable {
				f.at(tc.account, tc.from)
			}
			tc.given(f)
			e := decide(*f).Accounts[tc.account]
			if got := strings.TrimSpace(e.Current + " " + e.Previous + " " + string(e.Phase)); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestOneReplicaReconnectsAtATime(t *testing.T) {
	reconnecting := func(f *facts) { f.record.Reconnect, f.record.ReconnectSince = "c1-2", start }
	for _, tc := range []struct {
		name     string
		given    func(*facts)
		want     string
		rootNext protocol.RotationPhase
	}{
		{"the first", func(*facts) {}, "c1-2", stable},
		{"not one that lags", func(f *facts) { *f.reports["c1-2"].MySQL.Replication.SecondsBehind = 60 }, "c1-3", stable},
		{"unless it is delayed", func(f *facts) {
			r := f.reports["c1-2"].MySQL.Replication
			*r.SecondsBehind, r.DelaySeconds = 3600, 3600
		}, "c1-2", stable},
		{"none while the primary has a statement to run", func(f *facts) {
			f.at(app, add)
			f.reported("c1-1", app, protocol.PasswordReport{Pending: true})
		}, "", stable},
		{"a rejected statement does not count", func(f *facts) {
			f.at(app, add)
			f.reported("c1-1", app, protocol.PasswordReport{Error: "policy"})
		}, "c1-2", stable},
		{"none while the primary changes root's access", func(f *facts) { f.record.SuperuserPhase = add }, "", stable},
		{"none when another change starts", func(f *facts) { f.secret(root).Password = "new" }, "", add},
		{"no change starts meanwhile", func(f *facts) { reconnecting(f); f.secret(root).Password = "new" }, "c1-2", stable},
		{"until that takes too long", func(f *facts) { reconnecting(f); f.secret(root).Password, f.now = "new", start.Add(reconnectTimeout) }, "", add},
		{"the next when it is done", func(f *facts) {
			reconnecting(f)
			f.reported("c1-2", replication, protocol.PasswordReport{Accepted: true, InUse: true})
		}, "c1-3", stable},
		{"the next when it is lost", func(f *facts) { reconnecting(f); f.reports["c1-2"] = nil }, "c1-3", stable},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := converged()
			f.at(replication, use)
			f.reported("c1-2", replication, protocol.PasswordReport{Accepted: true})
			f.reported("c1-3", replication, protocol.PasswordReport{Accepted: true})
			tc.given(f)
			if got := decide(*f); got.Reconnect != tc.want || got.Accounts[root].Phase != tc.rootNext {
				t.Errorf("reconnect %q and root in phase %q, want %q and %q", got.Reconnect, got.Accounts[root].Phase, tc.want, tc.rootNext)
			}
		})
	}
}

func TestSuperuserAccessFollowsOnlyChanges(t *testing.T) {
	enabledOn := func(phase protocol.RotationPhase, instances ...string) func(*facts) {
		return func(f *facts) {
			f.record.Superuser, f.record.SuperuserPhase = true, phase
			for _, name := range instances {
				f.reports[name].Passwords.Superuser = new(true)
			}
		}
	}
	for _, tc := range []struct {
		name  string
		given func(*facts)
		want  bool
		phase protocol.RotationPhase
	}{
		{"the first value is only recorded", func(f *facts) { f.record = record{} }, true, stable},
		{"adoption applies it", func(f *facts) { f.record, f.cluster.Status.AdoptedFrom = record{}, "former" }, true, add},
		{"adoption applies its absence", func(f *facts) { f.cluster.Spec.EnableSuperuserAccess, f.cluster.Status.AdoptedFrom = false, "former" }, false, add},
		{"it is turned on", func(*facts) {}, true, add},
		{"it is turned off", func(f *facts) { f.record.Superuser, f.cluster.Spec.EnableSuperuserAccess = true, false }, false, add},
		{"not without root's password", func(f *facts) { delete(f.record.Accounts, root); f.secret(root).Usable = false }, false, stable},
		{"it waits for the primary", enabledOn(add, "c1-2"), true, add},
		{"the primary has it", enabledOn(add, "c1-1"), true, use},
		{"it waits for the replicas", enabledOn(use, "c1-1", "c1-2"), true, use},
		{"all have it", enabledOn(use, "c1-1", "c1-2", "c1-3"), true, stable},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := converged()
			f.cluster.Spec.EnableSuperuserAccess = true
			tc.given(f)
			if got := decide(*f); got.Superuser != tc.want || got.SuperuserPhase != tc.phase {
				t.Errorf("got %t in phase %q, want %t in %q", got.Superuser, got.SuperuserPhase, tc.want, tc.phase)
			}
		})
	}
}

func TestDescribe(t *testing.T) {
	for _, tc := range []struct {
		name, version string
		given         func(*facts)
		state         api.RotationState
		reason, says  string
	}{
		{"converged", "7", func(*facts) {}, api.RotationApplied, api.ReasonReconciled, ""},
		{"not checked yet", "6", func(f *facts) { f.reports["c1-1"] = nil }, api.RotationWaiting, api.ReasonPasswordChanging, ""},
		{"checked before a failover", "7", func(f *facts) {
			f.cluster.Status.Passwords, _ = describe(*f)
			f.reports["c1-1"] = nil
		}, api.RotationApplied, api.ReasonReconciled, ""},
		{"unusable", "6", func(f *facts) { f.secret(root).Usable = false }, api.RotationFailed, api.ReasonPasswordNotApplied, "CredentialsReady"},
		{"changing", "6", func(f *facts) { f.at(root, add); f.version = "next" }, api.RotationChanging, api.ReasonPasswordChanging, "primary"},
		{"rejected", "6", func(f *facts) {
			f.at(root, add)
			f.reported("c1-1", root, protocol.PasswordReport{Error: "policy"})
		}, api.RotationFailed, api.ReasonPasswordNotApplied, "root: c1-1: policy"},
		{"in the grace period", "7", func(f *facts) { f.at(root, use); f.grace(time.Hour) }, api.RotationRetiring, api.ReasonPasswordRetiring, "until 2026-01-02T04:04:05Z"},
		{"unconfirmed", "7", func(f *facts) { f.at(root, discard); f.reports["c1-3"] = nil }, api.RotationRetiring, api.ReasonPasswordRetiring, "c1-3"},
		{"superuser access", "7", func(f *facts) { f.record.SuperuserPhase = add }, api.RotationApplied, api.ReasonPasswordChanging, "enableSuperuserAccess"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := converged()
			f.cluster.Status.Passwords = []api.BuiltinPassword{{Account: root, SecretName: "c1-root", SecretResourceVersion: "6"}}
			tc.given(f)
			accounts, condition := describe(*f)
			if got := accounts[0]; got.State != tc.state || got.SecretResourceVersion != tc.version {
				t.Errorf("root is %+v, want %s at version %s", got, tc.state, tc.version)
			}
			applied := tc.reason == api.ReasonReconciled || tc.reason == api.ReasonPasswordRetiring
			if condition.Reason != tc.reason || (condition.Status == metav1.ConditionTrue) != applied || !strings.Contains(condition.Message, tc.says) {
				t.Errorf("condition %+v, want %s and %q", condition, tc.reason, tc.says)
			}
		})
	}
}

func TestARequestNamesOnlyTheOperatorsAccounts(t *testing.T) {
	f := converged()
	hosts := func(account string) []string { return f.record.request(f.cluster, "1").Accounts[account].Hosts }
	if got := [][]string{hosts(root), hosts(app), hosts(control)}; !reflect.DeepEqual(got, [][]string{{"localhost"}, {"%"}, {"localhost"}}) {
		t.Errorf("hosts %q", got)
	}
	// Recovery sets the owner's password on all its hosts.
	f.record.Superuser = true
	f.cluster.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Secret: &corev1.LocalObjectReference{Name: "mine"}}}
	if got := [][]string{hosts(root), hosts(app)}; !reflect.DeepEqual(got, [][]string{{"localhost", "%"}, nil}) {
		t.Errorf("hosts %q", got)
	}
}
