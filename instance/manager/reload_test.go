package manager

import (
	"maps"
	"net"
	"os"
	"strconv"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

func setParameter(o *api.Cluster, key, value string) {
	o.Spec.MySQL.Parameters = maps.Clone(o.Spec.MySQL.Parameters)
	o.Spec.MySQL.Parameters[key] = value
	o.Generation++
}

// reloaded changes the Cluster and waits for an outcome that refers to the change.
func (m *member) reloaded(outcome protocol.ReloadOutcome, change func(*api.Cluster)) protocol.Server {
	m.c.t.Helper()
	var now *api.Cluster
	m.c.api.Change(func(o *api.Cluster) {
		change(o)
		now = o.DeepCopy()
	})
	return m.await("reloaded with outcome "+string(outcome), time.Minute, func(r protocol.Report) bool {
		s := r.Server
		return s.Reload != nil && s.Reload.Outcome == outcome && s.Reload.Revision == now.ForInstance(m.Instance).Revision() &&
			s.Reload.Request == now.Annotations[api.AnnotationReload] && s.ConfigGeneration == now.Generation && writable(r)
	}).Server
}

func (m *member) variable(name string) string {
	m.c.t.Helper()
	s, err := m.server.Settings(m.c.t.Context())
	m.c.must(err)
	return s.Variables[name]
}

// The report describes the configuration that is in effect.
func TestParametersFollowTheInstancesRevision(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.PrimaryUpdateStrategy = api.UpdateUnsupervised
		o.Status.Rollout = &api.RolloutStatus{State: api.RolloutComplete, Stable: o.RevisionInputs()}
	})
	m := c.bootstrap()
	pid := m.supervisor.State().Pid
	m.readSettings()
	list := func(o *api.Cluster) {
		r := o.Status.Rollout
		r.State, r.Target, r.TargetInputs, r.Instances = api.RolloutProgressing, o.Revision(), o.RevisionInputs(), []string{"c-1"}
	}

	// The present spec is checked, but does not reach an instance that is not listed.
	s := m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { setParameter(o, "no_such_option", "1") })
	g.Expect(s.ConfigError).To(ContainSubstring("no_such_option"))
	g.Expect(s.Outdated()).To(BeFalse())
	g.Expect(m.reloaded(protocol.ReloadFailed, list).Reload.Error).To(ContainSubstring("no_such_option"))

	s = m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) {
		setParameter(o, "wait_timeout", "600")
		delete(o.Spec.MySQL.Parameters, "no_such_option")
		list(o)
	})
	g.Expect(s.ConfigError).To(BeEmpty())
	g.Expect(s.Outdated()).To(BeFalse())
	g.Expect(m.variable("wait_timeout")).To(Equal("600"))
	g.Expect(os.ReadFile(m.configuration.Configurer.File())).To(ContainSubstring("wait_timeout = 600"))
	m.configuration.Settings.Refresh()
	g.Expect(m.readSettings().Deviations).To(BeEmpty())

	s = m.reloaded(protocol.ReloadNeedsRestart, func(o *api.Cluster) { setParameter(o, "ft_min_word_len", "7"); list(o) })
	g.Expect(s.Reload.Static).To(Equal([]string{"ft_min_word_len"}))
	g.Expect(s.Outdated()).To(BeTrue())

	// A halted rollout returns the instance to the stable revision.
	m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { o.Status.Rollout.State, o.Status.Rollout.Instances = api.RolloutHalted, nil })
	g.Expect(m.variable("wait_timeout")).To(Equal("28800"))

	m.reloaded(protocol.ReloadPending, func(o *api.Cluster) {
		o.Spec.PrimaryUpdateStrategy, o.Status.Rollout = api.UpdateManual, nil
		delete(o.Spec.MySQL.Parameters, "ft_min_word_len")
	})
	m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { o.Annotations = map[string]string{api.AnnotationReload: "1"} })
	g.Expect(m.variable("wait_timeout")).To(Equal("600"))
	g.Expect(m.supervisor.State().Pid).To(Equal(pid))

	// A restarted container keeps the reloaded value, and knows that the request is an old one.
	m.stop()
	c.api.Change(func(o *api.Cluster) { setParameter(o, "wait_timeout", "700") })
	m = c.start(1)
	m.reloaded(protocol.ReloadPending, func(*api.Cluster) {})
	g.Expect(m.variable("wait_timeout")).To(Equal("600"))
}

// logInInClearText logs in as the application, over TCP without TLS.
func (m *member) logInInClearText() error {
	address := net.JoinHostPort(m.Listen, strconv.Itoa(int(m.port(m.Instance))))
	conn, err := sqlconn.Config{Network: "tcp", Address: address, User: "app", Password: "app-secret"}.Connect(m.c.t.Context())
	if err != nil {
		return err
	}
	return conn.Close()
}

func TestTheStoredDefaultRequiresTLSWithoutARestart(t *testing.T) {
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) { o.Spec.PrimaryUpdateStrategy = api.UpdateUnsupervised })
	primary := c.bootstrap()
	pid := primary.supervisor.State().Pid
	primary.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { setParameter(o, api.ParameterSecureTransport, "OFF") })
	g.Eventually(primary.logInInClearText, time.Minute, 100*time.Millisecond).Should(Succeed())
	primary.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { setParameter(o, api.ParameterSecureTransport, "ON") })

	replica := c.addReplica()
	executed := primary.commit()
	replica.await("caught up", time.Minute, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Executed.Contains(executed) })
	for _, m := range []*member{primary, replica} {
		g.Expect(sqlconn.Errno(m.logInInClearText())).To(BeElementOf(errno.InsecureTransport, errno.AccessDenied), m.Instance)
		g.Expect(m.readSettings().Deviations).To(BeEmpty(), m.Instance)
	}

	primary.reloaded(protocol.ReloadApplied, func(o *api.Cluster) {
		setParameter(o, api.OptionSecureTransport, "OFF")
		delete(o.Spec.MySQL.Parameters, api.ParameterSecureTransport)
	})
	g.Eventually(primary.logInInClearText, time.Minute, 100*time.Millisecond).Should(Succeed())
	g.Expect(primary.supervisor.State().Pid).To(Equal(pid))
}
