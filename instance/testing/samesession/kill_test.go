package samesession

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/internal/proxy"
)

// firstError runs a script up to its first error.
func (c *client) firstError(s script) error {
	for _, commands := range s {
		if err := c.start(commands)()[0].err; err != nil {
			return err
		}
	}
	return nil
}

func (c *client) serverID(t *testing.T) uint64 {
	t.Helper()
	id, err := strconv.ParseUint(c.must(t, "SELECT CONNECTION_ID()"), 10, 32)
	check(t, err)
	return id
}

// interrupt expects a script to stop the target's statement.
func (c *client) interrupt(t *testing.T, target *client, kill script) {
	t.Helper()
	finish := target.start(q("SELECT 1 FROM (SELECT 1 AS n UNION SELECT 2) t WHERE SLEEP(600 + n)")[0])
	gomega.NewWithT(t).Eventually(func() string {
		return c.must(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE state = 'User sleep'")
	}, timeout).Should(gomega.Equal("1"))
	if err := c.firstError(kill); err != nil {
		t.Fatalf("%v: %v", kill, err)
	}
	expectError(t, finish()[0].err, interrupted)
}

// killForm returns ways to send a KILL with the binary protocol. The first prepares it, and the second executes that again.
type killForm func(verb string, id uint64) []script

func literalKills(verb string, id uint64) []script {
	return []script{do(prepare(fmt.Sprint(verb, " ", id)), execute()), execute()}
}

func boundKills(verb string, id uint64) []script {
	bound := prepare("/* why? */ " + verb + " ?")
	return []script{
		do(bound, execute(integer(id))),
		executeUntyped(integer(id)),
		do(bound, execute(text(fmt.Sprint(id)))),
		do(bound, execute(parameter{3, le.AppendUint32(nil, uint32(id))})),
		do(bound, execute(parameter{5, le.AppendUint64(nil, math.Float64bits(float64(id)))})),
	}
}

func translatesPreparedKill(t *testing.T, a, b *server) { killsAcrossAMove(t, a, b, literalKills) }

func translatesBoundKill(t *testing.T, a, b *server) {
	const unknownThread, parameterOutsideDML = 1094, 6413
	if number(open(t, a.address, app).firstError(prepare("KILL ?"))) == parameterOutsideDML {
		t.Skip("the server takes no parameter in a KILL")
	}
	killsAcrossAMove(t, a, b, boundKills)

	s := startSidecar(t, a, proxy.Options{})
	target, killer := open(t, s.address, app), open(t, s.address, app)
	killer.interrupt(t, target, boundKills("KILL QUERY", uint64(target.id))[0])
	// The server executes this one itself, and has not seen the parameter's type yet.
	expectError(t, killer.firstError(executeUntyped(integer(0))), unknownThread)
}

func killsAcrossAMove(t *testing.T, a, b *server, form killForm) {
	everyWay := func(killer, target *client, id uint64) {
		t.Helper()
		for _, kill := range form("KILL QUERY", id) {
			killer.interrupt(t, target, kill)
		}
	}
	direct := open(t, a.address, app)
	everyWay(open(t, a.address, app), direct, uint64(direct.id))

	s := startSidecar(t, a, proxy.Options{})
	target, idle, killer := open(t, s.address, app), open(t, s.address, app), open(t, s.address, app)
	id, former := uint64(target.id), []uint64{target.serverID(t), idle.serverID(t), killer.serverID(t)}
	everyWay(killer, target, id)
	everyWay(killer, target, former[0])

	kept := form("KILL QUERY", id)
	killer.interrupt(t, target, kept[0])
	s.move(t, a, b)
	killer.interrupt(t, target, kept[1])
	everyWay(killer, target, id)
	fresh := open(t, s.address, app)
	for slices.Contains(former, fresh.serverID(t)) {
		fresh = open(t, s.address, app)
	}
	everyWay(open(t, s.address, app), fresh, fresh.serverID(t))

	for _, kill := range slices.Concat(form("KILL QUERY", former[0]), form("KILL 0 +", id)) {
		expectError(t, killer.firstError(kill), killDenied)
	}
	stranger := open(t, s.address, identity{user: "other", password: password})
	for _, c := range []*client{target, idle} { // idle is still between the servers
		kill := form("KILL", uint64(c.id))[0]
		expectError(t, stranger.firstError(kill), killDenied)
		check(t, killer.firstError(kill))
		c.expectClosed(t)
	}
}
