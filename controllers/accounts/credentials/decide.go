package credentials

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/text/savedtext"
)

// maxUsername is the server's limit, in characters.
const maxUsername = 32

// account is one of a Cluster's accounts, with the Secret that holds its password.
type account struct {
	name   string
	secret string
	// field is the spec field in which the user names the Secret; empty for a generated Secret.
	field string
	// username is empty if the user's Secret supplies it.
	username string
	// fixed is true if the Secret must have exactly this user name.
	fixed bool
	// anonymous accounts need no user name in their Secret.
	anonymous bool
	// internal is true if only the operator's own programs log in. No Pod starts without the Secret, so it is recreated.
	internal bool
	// optional is true if the Cluster has the account only if its Secret exists.
	optional bool
	// maxPassword is in bytes of UTF-8; 0 means no limit.
	maxPassword int
	// established is true if the servers may have the Secret's values already.
	established bool
}

// accounts returns all accounts of a Cluster, in a fixed order.
func accounts(c *api.Cluster) []account {
	root := account{name: "root", secret: c.RootSecretName(), username: "root", anonymous: true}
	if c.Spec.RootPasswordSecret != nil && c.Spec.RootPasswordSecret.Name != "" {
		root.field = "spec.rootPasswordSecret"
	}
	list := []account{root}
	if app, ok := application(c); ok {
		list = append(list, app)
	}
	list = append(list,
		account{name: "replication", secret: c.ReplicationSecretName(), username: api.AccountReplication, internal: true, maxPassword: flavor.MaxReplicationPassword},
		account{name: "control", secret: c.ControlSecretName(), username: api.AccountControl, internal: true, fixed: true},
	)
	for i := range list {
		list[i].established = c.Established()
	}
	return list
}

// application is the application's account. A recovered Cluster has one only if recovery.secret names it: its accounts
// keep the passwords in the backup, so a generated one would be wrong.
func application(c *api.Cluster) (account, bool) {
	app := account{name: "app", secret: c.AppSecretName()}
	if r := c.Recovery(); r != nil {
		app.username, app.fixed, app.field = r.Owner, r.Owner != "", "spec.bootstrap.recovery.secret"
		return app, r.Secret != nil && r.Secret.Name != ""
	}
	if c.Spec.Bootstrap == nil || c.Spec.Bootstrap.InitDB == nil {
		return app, false
	}
	initdb := c.Spec.Bootstrap.InitDB
	app.username, app.fixed = initdb.Owner, initdb.Owner != ""
	if initdb.Secret != nil && initdb.Secret.Name != "" {
		app.field = "spec.bootstrap.initdb.secret"
	} else if app.username == "" {
		app.username = initdb.Database
	}
	// A copy has its source's accounts, so a generated password would be wrong. A demoted Cluster keeps its Secret.
	seeded := (c.Spec.WantsReplica() && !c.Established()) || c.Status.Replica != nil
	app.optional = app.field == "" && (seeded || c.ImportsAccounts())
	// Defaulting adds initdb once bootstrap.recovery is removed.
	return app, app.field != "" || !c.Status.RecoveredExplicitly()
}

// step creates one Secret, or adds the keys that it lacks.
type step struct {
	account
	create                     bool
	needUsername, needPassword bool
	// address has the keys host, port and uri that are to be written.
	address map[string][]byte
	// adopt gives the Secret the labels and the owner of a generated one.
	adopt bool
}

// plan has the operator's steps, and the problems that the user must fix.
type plan struct {
	steps    []step
	taken    []string
	missing  []string
	problems []string
}

// decide handles each account separately, so that a problem with one does not block the others.
func decide(c *api.Cluster, seen []found) plan {
	var p plan
	for i, a := range accounts(c) {
		p.account(a, seen[i], c.Established())
		if s, needed := refresh(c, a, seen[i]); needed {
			p.steps = append(p.steps, s)
		}
	}
	return p
}

func (p *plan) account(a account, f found, established bool) {
	if f.taken {
		p.taken = append(p.taken, taken(a, f))
		return
	}
	if !f.exists() {
		if a.optional {
			return
		}
		if established && !a.internal || a.field != "" {
			p.missing = append(p.missing, missing(a, established))
			return
		}
		if a.name == "app" && !applicationName(a.username) {
			// The user would have to delete such a Secret, because a value is never overwritten.
			p.problems = append(p.problems, fmt.Sprintf("the application account cannot be named %q: set spec.bootstrap.initdb.owner", a.username))
			return
		}
		p.steps = append(p.steps, step{account: a, create: true, needUsername: true, needPassword: true})
		return
	}
	needUsername := !a.anonymous && f.value(api.SecretKeyUsername) == ""
	needPassword := f.value(api.SecretKeyPassword) == ""
	if !needUsername && !needPassword {
		p.problems = append(p.problems, faults(a, f)...)
		return
	}
	if established || a.field != "" || f.foreign {
		p.problems = append(p.problems, incomplete(a, needUsername, needPassword, established))
		return
	}
	p.steps = append(p.steps, step{account: a, needUsername: needUsername, needPassword: needPassword})
}

func taken(a account, f found) string {
	remedy := "give that account another passwordSecret and delete this Secret, or use another name for this Cluster"
	if a.name == api.BuiltinRoot {
		remedy = "set spec.rootPasswordSecret to a new Secret, or use another name for this Cluster"
	}
	return fmt.Sprintf("Secret %s belongs to the account %s of Cluster %s: %s",
		a.secret, f.value(api.SecretKeyUsername), f.secret.Labels[api.LabelCluster], remedy)
}

func missing(a account, established bool) string {
	where := ""
	if a.field != "" {
		where = fmt.Sprintf(", named in %s,", a.field)
	}
	text := fmt.Sprintf("Secret %s%s does not exist: create it with %s", a.secret, where, keys(a))
	if established {
		text += ", using the password that the servers know. A new password is not generated, because it would lock out clients"
	}
	return text
}

func keys(a account) string {
	if a.anonymous {
		return fmt.Sprintf("the key %q", api.SecretKeyPassword)
	}
	return fmt.Sprintf("the keys %q and %q", api.SecretKeyUsername, api.SecretKeyPassword)
}

func incomplete(a account, username, password, established bool) string {
	var lacking []string
	if username {
		lacking = append(lacking, api.SecretKeyUsername)
	}
	if password {
		lacking = append(lacking, api.SecretKeyPassword)
	}
	remedy := "set that key"
	if len(lacking) > 1 {
		remedy = "set those keys"
	}
	text := fmt.Sprintf("Secret %s: %s missing or empty: %s", a.secret, strings.Join(lacking, " and "), remedy)
	if established && password {
		text += ", using the password that the servers know; the empty value is ignored"
	}
	return text
}

// marked describes the values that begin with a byte order mark. One that may be in use keeps its meaning.
func marked(a account, f found) (out []string) {
	for _, key := range []string{api.SecretKeyUsername, api.SecretKeyPassword} {
		value := f.value(key)
		mayBeInUse := a.established && utf8.ValidString(value)
		ignored := a.anonymous && key == api.SecretKeyUsername
		if savedtext.Marked(value) && !mayBeInUse && !ignored {
			out = append(out, fmt.Sprintf("Secret %s: the %s %s", a.secret, key, savedtext.MarkedFault))
		}
	}
	return out
}

// faults describes the values that the server or its protocol would reject, or that nobody could type.
func faults(a account, f found) []string {
	out := marked(a, f)
	if len(out) > 0 {
		return out
	}
	fault := func(format string, args ...any) {
		out = append(out, fmt.Sprintf("Secret %s: ", a.secret)+fmt.Sprintf(format, args...))
	}
	password, username := f.value(api.SecretKeyPassword), f.value(api.SecretKeyUsername)
	if strings.ContainsAny(password, "\n\r\x00") {
		fault("the password contains a line break or a NUL byte (often a trailing newline from a shell): remove it")
	}
	if !utf8.ValidString(password) {
		fault("the password is not UTF-8: use another")
	}
	if n := len(password); a.maxPassword > 0 && n > a.maxPassword {
		fault("the password has %d bytes: replication accepts at most %d", n, a.maxPassword)
	}
	if a.anonymous {
		return out
	}
	if a.fixed && username != a.username {
		fault("the username is %q and must be %q", username, a.username)
	}
	if !a.fixed && username != a.username && !applicationName(username) || a.name == "app" && !applicationName(username) {
		fault("the username %q is reserved, is longer than %d characters, or contains a line break: use another", username, maxUsername)
	}
	return out
}

// applicationName reports whether name is valid for the application's account.
func applicationName(name string) bool {
	return !reserved.Account(name) && utf8.RuneCountInString(name) <= maxUsername && !strings.ContainsAny(name, "\n\r\x00")
}

// condition is CredentialsReady after the steps have run.
func (p *plan) condition(failed error) metav1.Condition {
	out := metav1.Condition{Type: api.ConditionCredentialsReady, Status: metav1.ConditionFalse}
	switch {
	case len(p.taken) > 0:
		out.Reason, out.Message = api.ReasonForeignObject, strings.Join(slices.Concat(p.taken, p.missing, p.problems), "; ")
	case len(p.missing) > 0:
		out.Reason, out.Message = api.ReasonSecretMissing, strings.Join(append(p.missing, p.problems...), "; ")
	case len(p.problems) > 0:
		out.Reason, out.Message = api.ReasonSecretIncomplete, strings.Join(p.problems, "; ")
	case failed != nil:
		out.Reason, out.Message = api.ReasonApplyFailed, apply.FailedMessage(failed)
	default:
		out.Status, out.Reason, out.Message = metav1.ConditionTrue, api.ReasonReconciled, "every Secret exists and is complete"
	}
	return out
}
