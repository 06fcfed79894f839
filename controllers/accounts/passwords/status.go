package passwords

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/internal/protocol"
)

// reasons are those of PasswordsApplied, the most urgent first.
var reasons = []string{
	api.ReasonPasswordNotApplied, api.ReasonClusterReadOnly, api.ReasonPasswordChanging,
	api.ReasonPasswordRetiring, api.ReasonReconciled,
}

// describe returns status.passwords and the condition for the stored record.
func describe(f facts) ([]api.BuiltinPassword, metav1.Condition) {
	var accounts []api.BuiltinPassword
	var messages []string
	reason := api.ReasonReconciled
	note := func(subject string, o obstacle) {
		if o.message == "" {
			return
		}
		messages = append(messages, subject+": "+o.message)
		if slices.Index(reasons, o.reason) < slices.Index(reasons, reason) {
			reason = o.reason
		}
	}
	for _, s := range f.secrets {
		state, o := f.stateOf(s)
		note(s.Account, o)
		if e, known := f.record.Accounts[s.Account]; known {
			accounts = append(accounts, f.describeAccount(s, e, state, o.message))
		}
	}
	note("enableSuperuserAccess", f.superuserObstacle())
	condition := metav1.Condition{
		Type: api.ConditionPasswordsApplied, Status: metav1.ConditionFalse, Reason: reason,
		Message: cmp.Or(strings.Join(messages, "; "), "no change of a built-in account is pending"),
	}
	if reason == api.ReasonReconciled || reason == api.ReasonPasswordRetiring {
		condition.Status = metav1.ConditionTrue
	}
	return accounts, condition
}

func (f facts) stateOf(s credentials.Login) (api.RotationState, obstacle) {
	e := f.record.Accounts[s.Account]
	failure := f.failure(s.Account)
	switch {
	case s.Pending:
		return api.RotationWaiting, obstacle{api.ReasonPasswordChanging, "waiting for Secret " + s.Secret + " to be generated"}
	case !s.Usable:
		return api.RotationFailed, obstacle{api.ReasonPasswordNotApplied, "Secret " + s.Secret + " is missing or unusable and changes nothing; see the condition CredentialsReady"}
	case s.Password != e.Current || s.User != e.User:
		return api.RotationWaiting, cmp.Or(f.cannotStart(s.Account), obstacle{api.ReasonPasswordChanging, "waiting for a replica to reconnect"})
	case e.Phase == protocol.PhaseStable:
		return f.checkedState(s)
	case failure != "":
		return api.RotationFailed, obstacle{api.ReasonPasswordNotApplied, failure}
	case e.Phase == protocol.PhaseAdd:
		return api.RotationChanging, obstacle{api.ReasonPasswordChanging, cmp.Or(f.cannotAdvance(s.Account), "continuing")}
	case e.Phase == protocol.PhaseUse && f.now.Before(f.graceEnds(e)):
		return api.RotationRetiring, obstacle{api.ReasonPasswordRetiring, f.graceMessage(e)}
	}
	return api.RotationRetiring, obstacle{api.ReasonPasswordRetiring, cmp.Or(f.cannotAdvance(s.Account), "continuing")}
}

// checkedState is the state of an account whose password is not being changed, as the primary has found it. Without a
// finding, as during a failover, an account stays applied if it was so with the same Secret.
func (f facts) checkedState(s credentials.Login) (api.RotationState, obstacle) {
	primary := f.cluster.Status.CurrentPrimary
	check, checked := f.answer(primary).Checks[s.Account]
	wasApplied := slices.ContainsFunc(f.cluster.Status.Passwords, func(p api.BuiltinPassword) bool {
		return p.Account == s.Account && p.SecretResourceVersion == s.ResourceVersion && (p.State == api.RotationApplied || p.State == api.RotationRetiring)
	})
	switch {
	case check.Fault != "":
		return api.RotationFailed, obstacle{api.ReasonPasswordNotApplied, "the account " + check.Account + " " + explain(check, s.Secret)}
	case checked || wasApplied || internal(s.Account):
		return api.RotationApplied, obstacle{}
	}
	return api.RotationWaiting, obstacle{api.ReasonPasswordChanging, "waiting for the primary to check the password"}
}

// explain returns a fault and its remedy, as the predicate of a sentence.
func explain(check protocol.LoginCheck, secret string) string {
	change := "change the password in Secret " + secret
	switch check.Fault {
	case protocol.LoginMissing:
		return "does not exist: create it with the password in Secret " + secret
	case protocol.LoginLocked:
		return "is locked: run ALTER USER " + check.Account + " ACCOUNT UNLOCK"
	case protocol.LoginExpired:
		return "has an expired password: " + change
	case protocol.LoginSecondPassword:
		return "also accepts a second password: " + change
	default:
		return "has another password than its Secret: " + change + ", and the operator applies it"
	}
}

// failure returns the first error that an instance reports for an account.
func (f facts) failure(account string) string {
	for _, name := range f.members() {
		if text := f.answer(name).Accounts[account].Error; text != "" {
			return name + ": " + text
		}
	}
	return ""
}

func (f facts) describeAccount(s credentials.Login, e entry, state api.RotationState, message string) api.BuiltinPassword {
	out := api.BuiltinPassword{Account: s.Account, State: state, Message: message}
	for _, before := range f.cluster.Status.Passwords {
		if before.Account == s.Account {
			out.SecretName, out.SecretResourceVersion = before.SecretName, before.SecretResourceVersion
		}
	}
	if state == api.RotationApplied || state == api.RotationRetiring {
		out.SecretName, out.SecretResourceVersion = s.Secret, s.ResourceVersion
	}
	if e.Phase == protocol.PhaseUse {
		out.PreviousValidUntil = new(metav1.NewTime(f.graceEnds(e)).Rfc3339Copy())
	}
	return out
}

func (f facts) superuserObstacle() obstacle {
	primary := f.cluster.Status.CurrentPrimary
	switch failure := f.answer(primary).SuperuserError; {
	case f.cluster.Spec.EnableSuperuserAccess != f.record.Superuser:
		return cmp.Or(f.cannotStartSuperuser(), obstacle{api.ReasonPasswordChanging, "waiting for a replica to reconnect"})
	case failure != "":
		return obstacle{api.ReasonPasswordNotApplied, primary + ": " + failure}
	case f.record.SuperuserPhase == protocol.PhaseAdd:
		return obstacle{api.ReasonPasswordChanging, "waiting for the primary to apply the change"}
	}
	return obstacle{}
}

// event is a step of a change that users want to see.
type event struct{ reason, message string }

// eventsBetween compares two consecutive records.
func eventsBetween(before, after record) []event {
	var out []event
	for _, account := range []string{api.BuiltinRoot, api.BuiltinApp, api.BuiltinReplication, api.BuiltinControl} {
		switch from, to := before.Accounts[account], after.Accounts[account]; {
		case from.Current != to.Current:
		case from.Current == from.Previous: // a refused change was taken back
		case from.Phase == protocol.PhaseAdd && to.Phase == protocol.PhaseUse:
			out = append(out, event{api.EventPasswordChanged, "The " + account + " account accepts the new password in its Secret"})
		case from.Phase == protocol.PhaseDiscard && to.Phase == protocol.PhaseStable:
			out = append(out, event{api.EventPasswordRetired, "The " + account + " account no longer accepts its previous password"})
		}
	}
	if before.SuperuserPhase == protocol.PhaseAdd && after.SuperuserPhase == protocol.PhaseUse {
		message := "Root can no longer log in over the network"
		if after.Superuser {
			message = "Root can now log in over the network"
		}
		out = append(out, event{api.EventSuperuserAccessChanged, message})
	}
	return out
}
