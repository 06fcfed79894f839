package group_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	// soon is less than any pause of the loop, so it shows that the end of a step wakes it.
	soon = 200 * time.Millisecond
	join = "join db-2:3306"
	// record is what a manager has written for the attempt "a". It must stay readable.
	record = `{"format":1,"attempt":"a"}` + "\n"
)

func run(t *testing.T, test func(*pod)) {
	synctest.Test(t, func(t *testing.T) { test(newPod(t)) })
}

func (p *pod) serveAsPrimary() {
	p.become(groupOf(me, peer))
	p.server.Offline, p.cluster.Status.CurrentPrimary = false, me
}

func (p *pod) orderBootstrap() {
	p.locked(func() { p.peerGroup = nil })
	p.setStatus(func(s *api.ClusterStatus) {
		s.PrimaryTransition = &api.PrimaryTransition{Attempt: "a", Kind: api.TransitionBootstrap, To: me, Generation: 1}
	})
}

func (p *pod) awaitAnswer(outcome protocol.BootstrapOutcome) {
	p.t.Helper()
	p.await(time.Second, "answered "+string(outcome), func() bool {
		m := p.published.Membership
		return m != nil && m.Bootstrap != nil && m.Bootstrap.Outcome == outcome
	})
}

func TestAServerJoinsWithoutTheAPIServerAndThenRests(t *testing.T) {
	run(t, func(p *pod) {
		p.apiDown, p.server.ReadOnly, p.server.SuperReadOnly = true, false, false
		p.start()
		p.awaitCalls(time.Second, "read-only", "leave", join, "admit")
		p.await(2*time.Minute, "deciding", func() bool { return p.publishes > 100 })
		p.awaitCalls(0)
	})
}

func TestAServerJoinsAlthoughEveryQueryOfItsPeersIsSlow(t *testing.T) {
	run(t, func(p *pod) {
		p.askTakes = pace.AnswersLast + time.Second
		p.start()
		p.awaitCalls(time.Minute, "leave", join, "admit")
	})
}

func TestABootstrapIsConfirmedAndRecordedFirst(t *testing.T) {
	run(t, func(p *pod) {
		p.apiDown = true
		p.orderBootstrap()
		p.start()
		p.await(time.Second, "blocked", func() bool { return strings.Contains(p.published.Doing, "the API server is down") })
		p.awaitCalls(0, "leave", "apply")
		p.locked(func() { p.apiDown = false })
		p.awaitCalls(time.Second, "bootstrap", "admit")
		p.await(soon, "the primary", func() bool { return p.published.Role == member.Primary && p.recordAtBootstrap == record })
	})
}

func TestARestartedManagerReadsTheRecord(t *testing.T) {
	for content, bootstraps := range map[string]bool{
		record:                                false,
		`{"format":2,"attempt":"a","more":1}`: false,
		`{"format":1,"attem`:                  false,
		`{}`:                                  false,
		``:                                    false,
		`{"format":1,"attempt":"earlier"}`:    true,
	} {
		run(t, func(p *pod) {
			if err := os.WriteFile(filepath.Join(p.dir, "group-bootstrap.json"), []byte(content), 0o600); err != nil {
				p.t.Fatal(err)
			}
			p.orderBootstrap()
			p.start()
			if bootstraps {
				p.awaitCalls(time.Second, "leave", "apply", "bootstrap", "admit")
				return
			}
			p.awaitAnswer(protocol.BootstrapSpent)
			p.awaitCalls(0, "leave", "apply")
		})
	}
}

func TestNoBootstrapWithoutAWritableVolume(t *testing.T) {
	run(t, func(p *pod) {
		p.dir = filepath.Join(p.dir, "missing")
		p.orderBootstrap()
		p.start()
		p.awaitAnswer(protocol.BootstrapSpent)
		p.awaitCalls(0, "leave", "apply")
	})
}

func TestAHangingJoinDelaysNeitherReportsNorAFence(t *testing.T) {
	run(t, func(p *pod) {
		p.hangs = join
		p.start()
		p.awaitCalls(time.Second, "leave", join)
		before := get(p, func() int { return p.publishes })
		p.await(20*time.Second, "publishing", func() bool { return p.publishes > before+70 })
		p.setStatus(func(s *api.ClusterStatus) { s.FencedInstances = []string{me} })
		p.awaitCalls(soon, "hold 0s")

		p.locked(func() { p.hangs = "" })
		p.setStatus(func(s *api.ClusterStatus) { s.FencedInstances = nil })
		p.awaitCalls(2*time.Second, "leave", join, "admit")
	})
}

func TestAFencedMemberLeavesBeforeItStops(t *testing.T) {
	run(t, func(p *pod) {
		p.hangs = "leave"
		p.serveAsPrimary()
		p.cluster.Status.FencedInstances = []string{me}
		p.start()
		p.awaitCalls(2*time.Second, "leave", "refuse")
		p.awaitCalls(time.Minute, "hold 0s")
	})
	run(t, func(p *pod) {
		p.cluster.Status.FencedInstances = []string{me}
		p.start()
		p.awaitCalls(soon, "leave", "prepare", "hold 1m0s")
	})
}

func TestClientsThatLockOutANewPrimaryAreDisconnected(t *testing.T) {
	run(t, func(p *pod) {
		p.serveAsPrimary()
		p.server.ReadOnly, p.server.SuperReadOnly = true, true
		p.start()
		p.awaitCalls(2*time.Second+2*soon, "refuse", "admit")
	})
}

func TestASecondaryKeepsDisconnectingClientsOfAStaleRoute(t *testing.T) {
	run(t, func(p *pod) {
		p.start()
		p.awaitCalls(time.Second, "leave", join, "admit")
		for range 20 {
			p.locked(func() { p.writers = []uint64{7} })
			p.awaitCalls(6*time.Second+soon, "writers")
		}
	})
}

func TestAHungServerIsRestarted(t *testing.T) {
	run(t, func(p *pod) {
		p.hangs = "read"
		p.start()
		p.awaitCalls(75*time.Second, "kill", "leave", join, "admit")
	})
}

func TestThePrimaryStoresAPasswordAndRaisesTheProtocol(t *testing.T) {
	run(t, func(p *pod) {
		p.serveAsPrimary()
		p.staleLogin, p.server.Group.Protocol, p.cluster.Status.GroupReplication.CommunicationProtocolTarget = true, "8.0.16", "8.4.2"
		p.start()
		p.awaitCalls(soon, "login", "protocol 8.4.2")
	})
}

func TestPauseBlocksStartsButNotTheRefusalOfClients(t *testing.T) {
	run(t, func(p *pod) {
		p.serveAsPrimary()
		p.start()
		resume, err := p.loop.Pause(p.t.Context())
		if err != nil {
			p.t.Fatal(err)
		}
		p.locked(func() { p.become(&protocol.Group{State: api.MemberError}) })
		p.loop.Wake()
		p.awaitCalls(soon, "refuse")
		resume()
		p.awaitCalls(5*time.Second, "leave", join, "admit")
	})
}

func TestShutdown(t *testing.T) {
	t.Run("a primary hands over as soon as that is requested", func(t *testing.T) {
		run(t, func(p *pod) {
			p.serveAsPrimary()
			p.start()
			p.signals <- syscall.SIGTERM
			p.await(soon, "waiting", func() bool { return strings.Contains(p.published.Doing, "waiting for a switchover") })
			p.setStatus(func(s *api.ClusterStatus) {
				s.PrimaryTransition = &api.PrimaryTransition{Attempt: "s", Kind: api.TransitionSwitchover, From: me, To: peer, Generation: 1}
			})
			p.await(soon, "exited", p.exited.Load)
			p.locked(func() {
				if p.calls[0] != "primary uuid-db-2" || p.calls[len(p.calls)-1] != "stop" {
					p.t.Errorf("calls: %q", p.calls)
				}
			})
		})
	})
	for name, c := range map[string]struct {
		signals int
		hangs   string
		within  time.Duration
	}{
		"without an operator it leaves":          {1, "", time.Second + soon},
		"a second signal ends the wait":          {2, "", soon},
		"half of the time is left to the server": {1, "leave", 29 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(p *pod) {
				p.serveAsPrimary()
				p.hangs = c.hangs
				p.start()
				for range c.signals {
					p.signals <- syscall.SIGTERM
				}
				p.await(c.within, "exited", func() bool { return p.exited.Load() && strings.Contains(strings.Join(p.calls, " "), "leave") })
				p.await(0, "stopped", func() bool { return p.state.Pid == 0 })
			})
		})
	}
}
