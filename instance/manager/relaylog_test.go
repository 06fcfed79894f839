package manager

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/disktest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// poweredPair is a semi-sync primary and its replica with a background flush, each on a disk whose power can be cut.
type poweredPair struct {
	*cluster
	*WithT

	members map[int]*member
	disks   map[int]*disktest.Disk
	// last is the highest id that was tried. acked are those whose commit succeeded.
	last  atomic.Int64
	mu    sync.Mutex
	acked []string
}

const primaryNode, replicaNode = 1, 2

func newPoweredPair(t *testing.T) *poweredPair {
	t.Helper()
	p := &poweredPair{cluster: newCluster(t, false), WithT: NewWithT(t), members: map[int]*member{}, disks: map[int]*disktest.Disk{}}
	p.SetDefaultEventuallyTimeout(2 * time.Minute)
	p.SetDefaultEventuallyPollingInterval(50 * time.Millisecond)
	for _, n := range []int{primaryNode, replicaNode} {
		mount := filepath.Join(p.dir, fmt.Sprint("c-", n), "data")
		p.must(os.MkdirAll(mount, 0o755))
		p.disks[n] = disktest.New(t, t.TempDir(), mount).Copy(t)
	}
	p.members[primaryNode], p.members[replicaNode] = p.semiSyncPair()
	p.members[primaryNode].commit("CREATE TABLE app.ledger (id BIGINT PRIMARY KEY, fill TEXT)")
	p.setFlush(api.FlushBackground)
	return p
}

func (p *poweredPair) setFlush(flush api.RelayLogFlush) {
	p.t.Helper()
	p.api.Change(func(o *api.Cluster) {
		o.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true), RelayLogFlush: flush}
	})
	p.awaitFlush(flush == api.FlushBackground)
}

// awaitFlush also checks that only the replica's volume is marked, and only while it does not flush every event.
func (p *poweredPair) awaitFlush(background bool) {
	p.t.Helper()
	for n, m := range p.members {
		m.await("flushing as specified", 2*time.Minute, func(r protocol.Report) bool {
			return r.MySQL != nil && r.MySQL.SemiSync.RelayLogUnsynced == background && r.Server.ConfigHash == r.Server.WantedConfigHash
		})
		record := filepath.Join(m.paths().Layout().State, "relay-log.json")
		if background && n == replicaNode {
			p.Expect(record).To(BeAnExistingFile())
		} else {
			p.Eventually(record).ShouldNot(BeAnExistingFile())
		}
	}
}

// write commits from four clients until n more commits have succeeded, and then runs during while they continue.
func (p *poweredPair) write(n int, during func()) {
	p.t.Helper()
	acked := func() int {
		p.mu.Lock()
		defer p.mu.Unlock()
		return len(p.acked)
	}
	db, enough := p.members[primaryNode].client(), acked()+n
	ctx, cancel := context.WithCancel(p.t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer cancel()
	for range 4 {
		writers.Go(func() {
			for {
				id := fmt.Sprint(p.last.Add(1))
				if _, err := db.ExecContext(ctx, "INSERT INTO ledger VALUES ("+id+", REPEAT('x', 1500))"); err != nil {
					return
				}
				p.mu.Lock()
				p.acked = append(p.acked, id)
				p.mu.Unlock()
			}
		})
	}
	p.Eventually(acked).Should(BeNumerically(">=", enough))
	during()
}

// cutPower stops the servers first: on a real node, none acknowledges after its disk has stopped.
func (p *poweredPair) cutPower(nodes ...int) {
	p.t.Helper()
	for _, n := range nodes {
		p.must(syscall.Kill(p.members[n].supervisor.State().Pid, syscall.SIGSTOP))
	}
	for _, n := range nodes {
		p.disks[n].CutPower(p.t)
	}
	for _, n := range nodes {
		m := p.members[n]
		m.supervisor.Kill()
		m.signals <- syscall.SIGTERM
		m.stop()
		// The test's cleanup signals again.
		for len(m.signals) > 0 {
			<-m.signals
		}
		p.disks[n].Remount(p.t)
	}
}

func (p *poweredPair) powerOn(n int) *member {
	p.t.Helper()
	p.must(os.RemoveAll(p.members[n].Paths.Run))
	p.members[n] = p.start(n)
	return p.members[n]
}

func (p *poweredPair) missing(m *member) int {
	has := map[string]bool{}
	for _, id := range m.ledger() {
		has[id] = true
	}
	n := 0
	for _, id := range p.acked {
		if !has[id] {
			n++
		}
	}
	return n
}

// expectHealed makes no write, so the loss must clear on an idle Cluster.
func (p *poweredPair) expectHealed() {
	p.t.Helper()
	p.members[primaryNode].await("the primary", 3*time.Minute, waitingForAcknowledgements)
	p.members[replicaNode].await("healed", 3*time.Minute, func(r protocol.Report) bool {
		return acknowledging("c-1")(r) && !r.MySQL.RelayLogLost
	})
	for _, m := range p.members {
		p.Eventually(p.missing).WithArguments(m).Should(BeZero(), "acknowledged rows missing on %s", m.Instance)
	}
	p.awaitFlush(true)
}

// awaitAlone waits until the replica has applied what it has, and returns whether it reports a loss.
func (p *poweredPair) awaitAlone() (lost bool) {
	p.t.Helper()
	m := p.members[replicaNode]
	r := m.await("done applying", 3*time.Minute, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Unapplied().IsEmpty() })
	p.t.Logf("%d of %d acknowledged rows are missing on the replica", p.missing(m), len(p.acked))
	return r.MySQL.RelayLogLost
}

func TestBackgroundFlushLosesNoCommitSilentlyInAPowerLoss(t *testing.T) {
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	p := newPoweredPair(t)

	t.Log("the field changes in both directions without a restart")
	pid := p.members[replicaNode].supervisor.State().Pid
	p.setFlush(api.FlushEveryEvent)
	p.setFlush(api.FlushBackground)
	for _, value := range []string{"1", "100"} {
		p.api.Change(func(o *api.Cluster) {
			o.Spec.PrimaryUpdateStrategy = api.UpdateUnsupervised
			setParameter(o, "sync_relay_log", value)
		})
		p.awaitFlush(value != "1")
	}
	p.api.Change(func(o *api.Cluster) { o.Spec.MySQL.Parameters = smallParameters(t) })
	p.Eventually(p.members[replicaNode].variable).WithArguments("sync_relay_log").Should(Equal("0"))
	p.awaitFlush(true)
	p.Expect(p.members[replicaNode].supervisor.State().Pid).To(Equal(pid))
	p.members[replicaNode].configuration.Settings.Refresh()
	p.Eventually(func() []protocol.Deviation { return p.members[replicaNode].readSettings().Deviations }).
		ShouldNot(ContainElement(HaveField("Variable", "sync_relay_log")))

	t.Log("a server that restarts with a my.cnf from before semi-sync gets the setting again")
	p.api.Change(func(o *api.Cluster) { o.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{} })
	p.Eventually(p.members[replicaNode].variable).WithArguments("sync_relay_log").Should(Equal("10000"))
	p.setFlush(api.FlushBackground)
	p.Eventually(p.members[replicaNode].variable).WithArguments("sync_relay_log").Should(Equal("0"))
	p.members[replicaNode].supervisor.Kill()
	p.members[replicaNode].await("restarted", time.Minute, func(r protocol.Report) bool {
		return r.Server.Restarts > 0 && acknowledging("c-1")(r)
	})
	p.Eventually(p.members[replicaNode].variable).WithArguments("sync_relay_log").Should(Equal("0"))

	t.Log("the replica loses power")
	p.write(100, func() { p.cutPower(replicaNode) })
	p.powerOn(replicaNode)
	p.expectHealed()

	t.Log("the primary loses power; a clean restart of the replica is no loss")
	p.write(100, func() { p.cutPower(primaryNode) })
	p.members[replicaNode] = p.members[replicaNode].inNewPod(replicaNode)
	p.Expect(p.awaitAlone()).To(BeFalse())
	p.Expect(p.missing(p.members[replicaNode])).To(BeZero())
	p.powerOn(primaryNode)
	p.expectHealed()

	t.Log("both lose power; the replica reports a loss until the primary is back")
	p.write(100, func() { p.cutPower(replicaNode, primaryNode) })
	p.powerOn(replicaNode)
	p.Expect(p.awaitAlone()).To(BeTrue())
	p.members[replicaNode] = p.members[replicaNode].inNewPod(replicaNode)
	p.Expect(p.awaitAlone()).To(BeTrue())
	p.powerOn(primaryNode)
	p.expectHealed()

	t.Log("both lose power and the primary never returns; the replica reports a loss until it is promoted")
	p.write(100, func() { p.cutPower(replicaNode, primaryNode) })
	replica := p.powerOn(replicaNode)
	p.Expect(p.awaitAlone()).To(BeTrue())
	p.transition(api.TransitionFailover, "c-1", "c-2")
	replica.await("promoted", 3*time.Minute, func(r protocol.Report) bool { return writable(r) && !r.MySQL.RelayLogLost })
}
