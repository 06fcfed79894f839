package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// controlPlane is where the lab's API server runs.
const controlPlane = "cp"

// hangAPI stops the API server: connections stay open and are not answered.
type hangAPI struct{ lab framework.Lab }

func (h hangAPI) begin(ctx context.Context) (string, error) {
	return h.lab.SignalAPIServer(ctx, "STOP")
}
func (h hangAPI) heal(ctx context.Context) (string, error) {
	_, err := h.lab.SignalAPIServer(ctx, "CONT")
	return "", err
}

// awayAPI breaks every connection to the API server and refuses new ones.
type awayAPI struct{ lab framework.Lab }

const (
	refuseAPI = "add table inet chaos_away; add chain inet chaos_away in { type filter hook input priority -10; }; " +
		"add rule inet chaos_away in tcp dport 6443 reject with tcp reset"
	admitAPI = "add table inet chaos_away; delete table inet chaos_away"
)

func (a awayAPI) begin(ctx context.Context) (string, error) {
	_, err := a.lab.Exec(ctx, controlPlane, "nft", refuseAPI)
	return "", err
}

func (a awayAPI) heal(ctx context.Context) (string, error) {
	_, err := a.lab.Exec(ctx, controlPlane, "nft", admitAPI)
	return "", err
}

// operatorOn is the operator's container on a node, whichever Pod that is.
func operatorOn(node string) framework.Container {
	return framework.Container{Node: node, Namespace: framework.OperatorNamespace, Name: "operator"}
}

// onAll runs a function for all nodes concurrently and returns the number of successes.
func onAll(nodes []string, do func(node string) error) int {
	var mu sync.Mutex
	var all sync.WaitGroup
	n := 0
	for _, node := range nodes {
		all.Go(func() {
			if do(node) == nil {
				mu.Lock()
				defer mu.Unlock()
				n++
			}
		})
	}
	all.Wait()
	return n
}

// signalLeader signals the leading operator alone, so that the standby takes over. Half of the faults on the operator
// do that, by their seed. It returns nil for the other half, and if the leader is unknown or not running.
func signalLeader(ctx context.Context, e *framework.Environment, seed uint64, signal string) *corev1.Pod {
	if seed%2 == 0 {
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	leader, err := e.OperatorLeader(bounded)
	if err != nil {
		return nil
	}
	if _, err := e.Lab.Signal(ctx, framework.OperatorContainer(leader), framework.First, signal); err != nil {
		return nil
	}
	return leader
}

// hangOperator stops the leader or all operators with SIGSTOP. Their caches are stale when they continue.
type hangOperator struct {
	e     *framework.Environment
	nodes []string
	seed  uint64
}

func (h hangOperator) begin(ctx context.Context) (string, error) {
	if leader := signalLeader(ctx, h.e, h.seed, "STOP"); leader != nil {
		return "the leader, on " + leader.Spec.NodeName, nil
	}
	n := onAll(h.nodes, func(node string) error {
		_, err := h.e.Lab.Signal(ctx, operatorOn(node), framework.First, "STOP")
		return err
	})
	if n == 0 {
		return "", errors.New("no operator runs")
	}
	return "all operators", nil
}

func (h hangOperator) heal(ctx context.Context) (string, error) {
	n := onAll(h.nodes, func(node string) error {
		_, err := h.e.Lab.SignalAll(ctx, operatorOn(node), "CONT")
		return err
	})
	if n == 0 {
		return "already gone when it was to be resumed", nil
	}
	return "", nil
}

// killOperator kills the leader or all operators repeatedly at random intervals, so that kills land before, during and
// after their actions. The Pods are removed at once, so the next operator does not wait for the kubelet's backoff. If all
// are killed, the leader lease is released too.
type killOperator struct {
	e     *framework.Environment
	nodes []string
	seed  uint64

	cancel context.CancelFunc
	done   chan struct{}
	// kills counts the kills of any operator, and leaders those of the leader alone.
	kills, leaders int
}

// Times between two kills. A new operator needs about two seconds to begin its work.
const (
	killSoonest = 200 * time.Millisecond
	killLatest  = 5 * time.Second
)

func (k *killOperator) begin(ctx context.Context) (string, error) {
	running, cancel := context.WithCancel(context.WithoutCancel(ctx)) // heal ends it
	k.cancel, k.done = cancel, make(chan struct{})
	chance := rand.New(rand.NewPCG(k.seed, 1))
	go func() {
		defer close(k.done)
		for running.Err() == nil {
			k.once(running)
			select {
			case <-running.Done():
			case <-time.After(killSoonest + time.Duration(chance.Int64N(int64(killLatest-killSoonest)))):
			}
		}
	}()
	return "", nil
}

func (k *killOperator) once(ctx context.Context) {
	if leader := signalLeader(ctx, k.e, k.seed, "KILL"); leader != nil {
		k.leaders++
		bounded, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		_ = k.e.Client.Delete(bounded, leader, client.GracePeriodSeconds(0)) // without an API server it restarts in place
		return
	}
	if k.leaders > 0 {
		return // the standby has not taken over yet
	}
	k.kills += onAll(k.nodes, func(node string) error {
		_, err := k.e.Lab.Signal(ctx, operatorOn(node), framework.First, "KILL")
		return err
	})
	bounded, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	lease := &coordinationv1.Lease{}
	key := client.ObjectKey{Namespace: framework.OperatorNamespace, Name: framework.OperatorLease}
	if k.e.Client.Get(bounded, key, lease) == nil {
		lease.Spec.HolderIdentity = new("")
		_ = k.e.Client.Update(bounded, lease) // a conflict means that another operator holds it
	}
	_ = k.e.Client.DeleteAllOf(bounded, &corev1.Pod{}, client.InNamespace(framework.OperatorNamespace),
		client.MatchingLabels{"app.kubernetes.io/component": "operator"}, client.GracePeriodSeconds(0)) // without an API server it restarts in place
}

func (k *killOperator) heal(context.Context) (string, error) {
	if k.cancel == nil {
		return "", nil
	}
	k.cancel()
	<-k.done
	return fmt.Sprintf("killed %d times, %d of them the leader alone", k.kills+k.leaders, k.leaders), nil
}

// switchover requests another primary, and optionally cancels the request.
type switchover struct {
	r        *runner
	to, back string
}

func (s switchover) begin(ctx context.Context) (string, error) { return "", s.ask(ctx, s.to) }

func (s switchover) heal(ctx context.Context) (string, error) {
	if s.back == "" {
		return "", nil
	}
	if err := s.ask(ctx, s.back); err != nil {
		return "not undone: " + brief(err), nil
	}
	return "asked for " + s.back + " again", nil
}

func (s switchover) ask(ctx context.Context, instance string) error {
	bounded, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_, err := s.r.e.Plugin(bounded, s.r.key.Namespace, "promote", s.r.key.Name, instance)
	return err
}

// fenceInstance fences an instance, as a user would.
type fenceInstance struct {
	r        *runner
	instance string
}

func (f fenceInstance) begin(ctx context.Context) (string, error) { return "", f.ask(ctx, "on") }

// heal removes the fence, once the API server is reachable.
func (f fenceInstance) heal(ctx context.Context) (string, error) {
	return "", framework.Await(ctx, "the unfencing of "+f.instance, healWithin, func(ctx context.Context) (bool, string, error) {
		err := f.ask(ctx, "off")
		return err == nil, "", err
	})
}

func (f fenceInstance) ask(ctx context.Context, verb string) error {
	bounded, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_, err := f.r.e.Plugin(bounded, f.r.key.Namespace, "fence", verb, f.r.key.Name, f.instance)
	return err
}
