package suite

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// passwordsCluster is a Cluster whose passwords are rotated.
type passwordsCluster struct {
	e   *framework.Environment
	key client.ObjectKey
	// marks has the random part of every password that was used, which no escaping changes.
	marks []string
}

func TestPasswordsFollowTheirSecrets(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	c := newCluster("passwords", 2)
	c.Spec.PasswordGracePeriod = &metav1.Duration{Duration: time.Hour}
	c.Spec.Backup = framework.Archiving(newBucket(t, namespace, "passwords").Store())
	p := &passwordsCluster{e: e, key: create(t, e, c)}
	explainFailure(t, e, p.key)
	ready(t, e, p.key)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"all four rotate under load", p.rotateUnderLoad},
		{"a backup logs in", p.backUp},
		{"a failover in the middle", p.failOverWhileRotating},
		{"an unusable value changes nothing", p.ignoreUnusable},
		{"superuser access and another root Secret", p.toggleSuperuser},
		{"no password is shown", p.showNothing},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

func (p *passwordsCluster) secret(t *testing.T, name string) *corev1.Secret {
	t.Helper()
	return readSecret(t, p.e, named(p.key, name))
}

func (p *passwordsCluster) password(t *testing.T, account string) string {
	t.Helper()
	return string(p.secret(t, p.key.Name+"-"+account).Data[api.SecretKeyPassword])
}

// generate returns a password with characters that need escaping.
func (p *passwordsCluster) generate() string {
	password, mark := newPassword()
	p.marks = append(p.marks, mark)
	return password
}

func (p *passwordsCluster) write(t *testing.T, account, password string) {
	t.Helper()
	writePassword(t, p.e, p.key, account, password)
}

// await waits until the accounts are in a state for the present version of their Secrets.
func (p *passwordsCluster) await(t *testing.T, state api.RotationState, accounts ...string) {
	t.Helper()
	awaitRotation(t, p.e, p.key, state, accounts...)
}

func (p *passwordsCluster) grace(t *testing.T, period string) {
	t.Helper()
	patch(`{"spec":{"passwordGracePeriod":"`+period+`"}}`)(t, p.e, p.key)
}

// denied tries a new connection. Other errors than a denial, such as a timeout on a loaded machine, are returned.
func (p *passwordsCluster) denied(ctx context.Context, host, user, password string) (bool, error) {
	db, err := p.e.PlainDatabase(p.key.Namespace, "", user, password).Open(host)
	if err != nil {
		return false, err
	}
	defer func() { _ = db.Close() }()
	err = db.PingContext(ctx)
	const accessDenied, locked, lockedMariaDB = 1045, 3118, 4151
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok && slices.Contains([]uint16{accessDenied, locked, lockedMariaDB}, e.Number) {
		return true, nil
	}
	return false, err
}

func (p *passwordsCluster) expectLogin(t *testing.T, user, password string, works bool) {
	t.Helper()
	for _, instance := range status(t, p.e, p.key).Status.InstanceNames {
		NewWithT(t).Eventually(func() (bool, error) { return p.denied(t.Context(), instance, user, password) }, "1m", "200ms").
			Should(Equal(!works), "whether %s denies %s", instance, user)
	}
}

// client runs a statement with kubectl cnmsql mysql.
func (p *passwordsCluster) client(t *testing.T, instance, account string) {
	t.Helper()
	_, err := p.e.Kubectl(t.Context(), "cnmsql", "mysql", p.key.Name, instance, "-n", p.key.Namespace, "--account", account, "--", "-e", "SELECT 1")
	must(t, err)
}

// keepLoggingIn logs in again and again until stop is called, which returns the numbers of successes and denials.
func (p *passwordsCluster) keepLoggingIn(t *testing.T, password string) (stop func() (succeeded, denied int)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var group sync.WaitGroup
	var succeeded, denied int
	group.Go(func() {
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for ; ctx.Err() == nil; <-tick.C {
			switch refused, err := p.denied(ctx, p.key.Name+"-rw", "app", password); {
			case refused:
				denied++
			case err == nil:
				succeeded++
			}
		}
	})
	return func() (int, int) {
		cancel()
		group.Wait()
		return succeeded, denied
	}
}

func (p *passwordsCluster) rotateUnderLoad(t *testing.T) {
	g, ctx := NewWithT(t), t.Context()
	accounts := []string{api.BuiltinRoot, api.BuiltinApp, api.BuiltinControl, api.BuiltinReplication}
	p.await(t, api.RotationApplied, accounts...)
	becomesTrue(t, p.e, p.key, api.ConditionRecoverable)
	before, old := status(t, p.e, p.key), map[string]string{}
	db, w := startWriter(t, p.e, p.key, "rotation")
	pool, err := db.Service("rw")
	must(t, err)
	defer func() { _ = pool.Close() }()
	session, err := pool.Conn(ctx)
	must(t, err)
	defer func() { _ = session.Close() }()
	stop := p.keepLoggingIn(t, p.password(t, api.BuiltinApp))

	began := time.Now()
	for _, account := range accounts {
		old[account] = p.password(t, account)
		p.write(t, account, p.generate())
	}
	p.marks = slices.AppendSeq(p.marks, maps.Values(old))
	p.await(t, api.RotationRetiring, accounts...)
	t.Logf("the new passwords work after %s", time.Since(began).Round(time.Millisecond))
	p.expectLogin(t, "app", p.password(t, api.BuiltinApp), true)
	p.expectLogin(t, "app", old[api.BuiltinApp], true)
	uri, err := url.Parse(string(p.secret(t, before.AppSecretName()).Data[api.SecretKeyURI]))
	must(t, err)
	g.Expect(uri.User).To(Equal(url.UserPassword("app", p.password(t, api.BuiltinApp))))
	writeMore(t, w)
	succeeded, denied := stop()
	g.Expect(succeeded).To(BeNumerically(">", 0))
	g.Expect(denied).To(BeZero(), "logins with the previous password within the grace period")

	p.grace(t, "0s")
	p.await(t, api.RotationApplied, accounts...)
	p.expectLogin(t, "app", old[api.BuiltinApp], false)
	for _, instance := range before.Status.InstanceNames {
		p.client(t, instance, api.BuiltinRoot)
		p.client(t, instance, api.BuiltinApp)
		for account, user := range map[string]string{api.BuiltinRoot: "root", api.BuiltinControl: api.AccountControl} {
			_, err := p.e.Kubectl(ctx, "-n", p.key.Namespace, "exec", instance, "-c", "mysql", "--",
				"env", "MYSQL_PWD="+old[account], tested.Client, "--socket", "/run/cnmsql/mysql.sock", "-u", user, "-e", "SELECT 1")
			g.Expect(err).To(MatchError(ContainSubstring("ERROR 1045")), "the previous password of %s on %s", user, instance)
		}
	}
	g.Expect(session.PingContext(ctx)).To(Succeed(), "a session from before the rotation")
	writeMore(t, w)
	failures, last := w.Ledger.Errors()
	g.Expect(failures).To(BeZero(), "the last: %v", last)
	t.Logf("writes stalled for at most %s", w.Ledger.Gap(began, time.Now()).Round(time.Millisecond))
	p.verify(t, w)
	g.Expect(status(t, p.e, p.key).Status.CurrentPrimaryGeneration).To(Equal(before.Status.CurrentPrimaryGeneration))
}

// verify stops a writer, and checks that every instance is healthy and has its writes.
func (p *passwordsCluster) verify(t *testing.T, w *framework.Writer) {
	t.Helper()
	w.Stop()
	must(t, p.e.AwaitUnharmed(t.Context(), p.key, readyWithin, nil))
	db, err := p.e.Database(t.Context(), p.key)
	must(t, err)
	c := status(t, p.e, p.key)
	for _, instance := range c.Status.InstanceNames {
		missing, invented, err := w.Verdict(t.Context(), db, instance, readyWithin)
		must(t, err)
		NewWithT(t).Expect(slices.Concat(missing, invented)).To(BeEmpty(), instance)
	}
	NewWithT(t).Expect(meta.FindStatusCondition(c.Status.Conditions, api.ConditionAccountsReady)).To(BeNil(), "no account needed a repair")
}

func (p *passwordsCluster) backUp(t *testing.T) {
	plugin(t, p.e, p.key, "backup", p.key.Name, "--wait")
}

func (p *passwordsCluster) failOverWhileRotating(t *testing.T) {
	_, w := startWriter(t, p.e, p.key, "rotation_failover")
	accounts := []string{api.BuiltinRoot, api.BuiltinControl, api.BuiltinReplication}
	p.grace(t, "1h")
	for _, account := range accounts {
		p.write(t, account, p.generate())
	}
	p.await(t, api.RotationRetiring, accounts...)
	_, err := p.e.ForceFailover(t.Context(), p.key, status(t, p.e, p.key).Status.CurrentPrimary, readyWithin)
	must(t, err)
	p.grace(t, "0s")
	p.await(t, api.RotationApplied, accounts...)
	writeMore(t, w)
	// The killed primary may hold a write that was not acknowledged.
	must(t, p.e.AwaitHealed(t.Context(), p.key, readyWithin, nil))
	p.verify(t, w)
}

func (p *passwordsCluster) ignoreUnusable(t *testing.T) {
	good := p.password(t, api.BuiltinApp)
	for _, bad := range []string{"", p.generate() + "\n"} {
		p.write(t, api.BuiltinApp, bad)
		NewWithT(t).Eventually(func() string { return conditionMessage(status(t, p.e, p.key), api.ConditionCredentialsReady) }, "1m", "200ms").Should(HavePrefix(api.ReasonSecretIncomplete))
		reportsCause(t, p.e, p.key, api.ConditionPasswordsApplied, api.ReasonPasswordNotApplied)
		p.expectLogin(t, "app", good, true)
		p.write(t, api.BuiltinApp, good)
		p.await(t, api.RotationApplied, api.BuiltinApp)
	}
}

func (p *passwordsCluster) toggleSuperuser(t *testing.T) {
	first := p.password(t, api.BuiltinRoot)
	p.expectLogin(t, "root", first, false)
	patch(`{"spec":{"enableSuperuserAccess":true}}`)(t, p.e, p.key)
	p.expectLogin(t, "root", first, true)

	// The Pods keep the mount of the first Secret, because they are not restarted.
	second := p.generate()
	mine := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: p.key.Namespace, Name: "passwords-mine"}, StringData: map[string]string{"password": second}}
	must(t, p.e.Client.Create(t.Context(), mine))
	t.Cleanup(func() { _ = p.e.Client.Delete(context.Background(), mine) })
	patch(`{"spec":{"primaryUpdateStrategy":"manual","rootPasswordSecret":{"name":"passwords-mine"}}}`)(t, p.e, p.key)
	p.expectLogin(t, "root", second, true)
	p.expectLogin(t, "root", first, false)
	p.client(t, status(t, p.e, p.key).Status.CurrentPrimary, api.BuiltinRoot)
	NewWithT(t).Expect(p.secret(t, mine.Name).ResourceVersion).To(Equal(mine.ResourceVersion), "the user's Secret is not written")

	patch(`{"spec":{"enableSuperuserAccess":false}}`)(t, p.e, p.key)
	p.expectLogin(t, "root", second, false)
}

func (p *passwordsCluster) showNothing(t *testing.T) {
	lines := 0
	check := func(source, text string) {
		if slices.ContainsFunc(p.marks, func(mark string) bool { return strings.Contains(text, mark) }) {
			t.Errorf("%s shows a password", source)
		}
	}
	for _, kind := range []string{"events", "mysql", "backups.mysql.cnmsql.co", "pods"} {
		out, err := p.e.Kubectl(t.Context(), "-n", p.key.Namespace, "get", kind, "-o", "json")
		must(t, err)
		check(kind, out)
	}
	must(t, p.e.Lab.ReadKeptPodLogs(func(pod, line string) {
		lines++
		check("the log of "+pod, line)
	}))
	NewWithT(t).Expect(lines).To(BeNumerically(">", 0))
}
