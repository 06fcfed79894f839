package main

import (
	"cmp"
	"encoding/json"
	"io"

	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/sim"
	"cnmsql.co/operator/controllers/topology/sim/groupsim"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// recordAsync runs a plan, and writes each decision of the topology, semi-sync and rollout reconcilers to out.
func recordAsync(p sim.Plan, sets *sim.Sets, out io.Writer) (violation string) {
	rules, to := *cmp.Or(p.Config.Rules, sim.Shipped()), json.NewEncoder(out)
	rules.Core = recordedCore(to, rules.Core)
	rules.Acks = recorded[semisync.Facts](to, rules.Acks)
	rules.Rollout = recorded[rollout.Input](to, rules.Rollout)
	p.Config.Rules = &rules
	if v := sim.Run(p, sets, nil).Violation; v != nil {
		return v.String()
	}
	return ""
}

// recordGroup is recordAsync for Group Replication.
func recordGroup(p groupsim.Plan, out io.Writer) (violation string) {
	rules := *cmp.Or(p.Rules, groupsim.Shipped())
	rules.Core = recordedCore(json.NewEncoder(out), rules.Core)
	p.Rules = &rules
	if v := groupsim.Run(p).Violation; v != nil {
		return v.String()
	}
	return ""
}

func recorded[In, Out any](to *json.Encoder, decide func(In) Out) func(In) Out {
	return func(in In) Out {
		d := decide(in)
		record(to, &d)
		return d
	}
}

// recordedCore omits the rest of a decision that asks for fresh reports, because the reconciler ignores it.
func recordedCore(to *json.Encoder, decide func(snapshot.Snapshot) plan.Decision) func(snapshot.Snapshot) plan.Decision {
	return func(s snapshot.Snapshot) plan.Decision {
		d := decide(s)
		record(to, &s.Now)
		if d.Refresh {
			record(to, new("refresh"))
		} else {
			record(to, &d)
		}
		return d
	}
}

// record writes one line of JSON, which sorts maps and names no Go type or package.
func record[T any](to *json.Encoder, value *T) {
	if err := to.Encode(value); err != nil {
		panic("recording a decision: " + err.Error())
	}
}
