package member_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
)

// faultable are the steps that may fail or hang.
var faultable = steps{MakeReadOnly, Leave, ApplyBacklog, Confirm, Record, Bootstrap, Join, HandOver, RefuseClients, AdmitClients}

// disturb makes one random change.
func disturb(w *world, r *rand.Rand, attempts *int) {
	kind := faultable[r.IntN(len(faultable))]
	switch r.IntN(20) {
	case 0, 1:
		*attempts++
		w.intent.Bootstrap = &api.PrimaryTransition{Attempt: fmt.Sprint(*attempts)}

	case 2, 3, 4:
		if t := w.intent.Bootstrap; t != nil && t.To == "" {
			w.intent.Bootstrap = &api.PrimaryTransition{Attempt: t.Attempt, To: []string{me, me, second}[r.IntN(3)]}
		}
	case 5:
		w.intent.Bootstrap = nil
	case 6:
		w.peers = [][]protocol.Report{nil, nil, reports(second, third)}[r.IntN(3)]
	case 7, 8:
		w.exit()
	case 9, 10:
		w.restartManager()
	case 11:
		w.fails[kind] = true
	case 12:
		w.hangs[kind] = true
	case 13, 14:
		clear(w.fails)
		clear(w.hangs)
	case 15:
		w.intent.Fenced, w.intent.Admitted, w.intent.Diverged = r.IntN(4) == 0, r.IntN(4) != 0, r.IntN(6) == 0
	case 16:
		w.facts.Stopping = w.facts.Stopping || r.IntN(3) == 0
	case 17:
		if w.server.Group.Joined() {
			w.become(&protocol.Group{Name: groupName, State: api.MemberError, Received: upTo("12")})
		}
	case 18:
		w.unreadable = !w.unreadable
	case 19:
		w.facts.RecordDamaged, w.facts.Recorded = true, ""
	}
}

func TestInvariantsHoldUnderRandomFaults(t *testing.T) {
	seen := map[StepKind]int{}
	for seed := range uint64(300) {
		r, w := rand.New(rand.NewPCG(seed, 1)), newWorld(t)
		outage(w)
		attempts, recorded, bootstrapped := 0, map[string]bool{}, map[string]bool{}
		for range 1500 {
			if r.IntN(8) == 0 {
				disturb(w, r, &attempts)
			}
			if w.last.Exit {
				w.restartManager()
			}
			d := w.step()
			recorded[w.facts.Recorded] = true
			for _, s := range d.Steps {
				seen[s.Kind]++
				if why := forbidden(w, s, recorded, bootstrapped); why != "" {
					t.Fatalf("seed %d: %s %s; steps so far: %q", seed, s.Kind, why, w.kinds())
				}
			}
			starts := slices.ContainsFunc(w.running, func(s Step) bool { return s.Kind == Join || s.Kind == Bootstrap })
			answered := w.outcome() == protocol.BootstrapStopped || w.outcome() == protocol.BootstrapSpent
			if answered && (starts || w.facts.MySQL == nil || w.server.Group.State != api.MemberOffline || w.facts.Stopping || w.intent.Fenced) {
				t.Fatalf("seed %d: answered %s while %+v runs on %+v", seed, w.outcome(), w.running, w.facts)
			}
		}

		// Once the faults end, the instance serves again.
		clear(w.fails)
		clear(w.hangs)
		if w.facts.Stopping {
			w.restartManager()
		}
		w.intent, w.peers, w.unreadable, w.last = newWorld(t).intent, reports(second, third), false, Decision{}
		w.run(45 * time.Second)
		if !w.server.Group.Serves() || w.server.Offline {
			t.Fatalf("seed %d: does not serve: %s", seed, w.last.Why)
		}
	}
	for _, k := range (steps{Bootstrap, Join, StopServer}) {
		if seen[k] < 50 {
			t.Errorf("only %d steps %q were checked", seen[k], k)
		}
	}
}

// forbidden returns why a step must not have been started.
func forbidden(w *world, s Step, recorded, bootstrapped map[string]bool) string {
	i := w.intent
	switch s.Kind {
	case Bootstrap:
		switch {
		case bootstrapped[s.Attempt]:
			return "a second time"
		case !recorded[s.Attempt]:
			return "without a record"
		case i.Bootstrap == nil || i.Bootstrap.Attempt != s.Attempt || i.Bootstrap.To != me:
			return "without being the target"
		case !w.server.Unapplied().IsEmpty():
			return "with a backlog"
		}
		bootstrapped[s.Attempt] = true
	case Join:
		if i.Bootstrap != nil || !i.Admitted || len(s.Instances) == 0 {
			return "during a bootstrap, unadmitted or without seeds"
		}
	case AdmitClients:
		if !w.server.Group.Serves() {
			return "without serving"
		}
		return ""
	default:
		return ""
	}
	if i.Fenced || i.Diverged || w.facts.Stopping || w.server.Group.State != api.MemberOffline {
		return "while fenced, diverged, stopping or started"
	}
	return ""
}
