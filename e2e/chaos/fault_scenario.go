package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/e2e/chaos/plan"
)

// concluder is a fault with a last step before its repair. An error of that step is a violation.
type concluder interface {
	conclude(ctx context.Context) (string, error)
}

// scenario builds a fault of plan.Scenarios.
func (s *scene) scenario(kind plan.Kind, instance string) fault {
	node := s.nodes[instance]
	switch kind {
	case plan.CutReader:
		return &cutReader{cut: cut{s.r.e.Lab, node, ""}, r: s.r}
	case plan.CancelThenLose:
		return cancelThenLose{killNode{s.r.e.Lab, node}, s}
	case plan.APIAfterNode:
		return apiAfterNode{killNode{s.r.e.Lab, node}, s.r}
	default:
		return unknown{kind}
	}
}

// cutReader partitions the primary's node while no write reaches it. A blocked commit would get the server killed, which
// ends its stale reads too.
type cutReader struct {
	cut
	r *runner
	// before is how many reads had been answered on the node when it was partitioned.
	before int
}

func (c *cutReader) reads() int {
	return c.r.clients.counted(succeeded, func(a *app) bool { return a.kind == reader && a.route.node == c.node })
}

func (c *cutReader) begin(ctx context.Context) (string, error) {
	gate := &c.r.clients.gate
	defer gate.hold(func(w writer) bool { return w.node == c.node })
	c.r.load.pause()
	if err := gate.drain(ctx); err != nil {
		return "", err
	}
	said, err := c.cut.begin(ctx)
	c.before = c.reads()
	return said, err
}

func (c *cutReader) conclude(context.Context) (string, error) {
	answered := c.reads() - c.before
	if answered == 0 {
		return "", errors.New("no read was answered on the partitioned node, so the round proves nothing")
	}
	return fmt.Sprintf("%d reads answered there", answered), nil
}

func (c *cutReader) heal(ctx context.Context) (string, error) {
	defer c.r.clients.gate.hold(nil)
	return c.cut.heal(ctx)
}

// cancelThenLose drops the replicas' connections to the primary's server while clients cancel their commits, and then
// powers off the primary's node. Stopping the replicas' processes would not do: their sockets would still receive.
type cancelThenLose struct {
	killNode
	s *scene
}

const (
	// cancelsFor is how long after the first timeout the primary is lost. Each client has used several methods by then.
	cancelsFor   = 7 * time.Second
	dropReplicas = "add table ip chaos_replicas; add chain ip chaos_replicas in { type filter hook prerouting priority -400; }; " +
		"add rule ip chaos_replicas in ip saddr { %[1]s } tcp dport 3306 drop; add rule ip chaos_replicas in ip daddr { %[1]s } tcp sport 3306 drop"
	admitReplicas = "add table ip chaos_replicas; delete table ip chaos_replicas"
)

func (c cancelThenLose) begin(ctx context.Context) (string, error) {
	r, gate := c.s.r, &c.s.r.clients.gate
	defer gate.hold(nil)
	r.load.pause()
	if err := gate.drain(ctx); err != nil {
		return "", err
	}
	var addresses []string
	for _, replica := range c.s.replicas {
		addresses = append(addresses, r.history.latest(replica).Status.PodIP)
	}
	if _, err := c.lab.Exec(ctx, c.node, "nft", fmt.Sprintf(dropReplicas, strings.Join(addresses, ", "))); err != nil {
		return "", err
	}
	count := func(e event) int { return r.clients.counted(e, ofKind(canceller)) }
	cancels, kills, ended := count(timedOut), count(killSent), count(interrupted)
	// Only a KILL of the first waiting commit releases any. So the cancelling clients go first, and begin with KILL QUERY.
	for _, a := range r.clients.apps {
		a.turn.Store(int64(killQuery))
	}
	gate.hold(func(w writer) bool { return w.kind != canceller })
	pause(ctx, 2*appEvery)
	// The client without a limit would use up max_connections, and so keep the cancels out.
	gate.hold(func(w writer) bool { return w.kind == unlimited })
	pause(ctx, r.cancelAfter+cancelsFor)
	if cancels, kills, ended = count(timedOut)-cancels, count(killSent)-kills, count(interrupted)-ended; cancels+ended == 0 {
		return "", errors.New("no commit waited, so none was cancelled")
	}
	return fmt.Sprintf("%d statements disconnected, %d cancelled, %d KILLs accepted, then %s lost", ended, cancels, kills, c.node), c.lab.PowerOff(ctx, c.node)
}

func (c cancelThenLose) heal(ctx context.Context) (string, error) {
	_, err := c.killNode.heal(ctx)
	_, admitErr := c.lab.Exec(ctx, c.node, "nft", admitReplicas)
	return "", errors.Join(err, admitErr)
}

// apiAfterNode powers off a replica's node, and concludes with a hang of the API server. Writes must continue.
type apiAfterNode struct {
	killNode
	r *runner
}

const (
	// apiHangsFor outlasts the primary's lease renewal deadline, wherever in the renewal period it begins.
	apiHangsFor = 12 * time.Second
	// continuedPause is the longest pause that is no interruption. A primary that fences itself pauses for longer.
	continuedPause = 2 * time.Second
)

func (a apiAfterNode) begin(ctx context.Context) (string, error) {
	return a.node, a.lab.PowerOff(ctx, a.node)
}

func (a apiAfterNode) conclude(ctx context.Context) (string, error) {
	api, began := hangAPI{a.lab}, time.Now()
	_, err := api.begin(ctx)
	if err == nil {
		pause(ctx, apiHangsFor)
	}
	_, healErr := api.heal(context.WithoutCancel(ctx))
	if err := errors.Join(err, healErr); err != nil {
		return "", fmt.Errorf("stopping the API server: %w", err)
	}
	pause(ctx, 2*calm)
	gap := a.r.clients.service.Gap(began, time.Now())
	if gap > continuedPause {
		return "", fmt.Errorf("writes stopped for %s when the API server hung for %s beside a lost node", seconds(gap), seconds(apiHangsFor))
	}
	return fmt.Sprintf("longest pause %s while the API server hung", seconds(gap)), nil
}
