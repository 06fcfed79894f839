package group_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// shrunkTo is a group whose primary c1-1 refuses clients. reach has the peers of each instance outside the group.
func shrunkTo(instances int, members []int, reach map[int][]int) *GroupWorld {
	w := Group(instances).View(1, members...)
	w.Inst(1).Report.MySQL.Offline = true
	for n, peers := range reach {
		r := &protocol.Reach{View: w.Inst(1).Report.Group().View}
		for _, peer := range peers {
			r.Peers = append(r.Peers, fmt.Sprintf("c1-%d", peer))
		}
		w.Offline(n).Inst(n).Report.Membership.Reach = r
	}
	return w
}

func TestAMemberThatKeepsAMajorityOutIsRestarted(t *testing.T) {
	secondaryCut := func() *GroupWorld { return shrunkTo(4, []int{1, 2}, map[int][]int{3: {1, 4}, 4: {1, 3}}) }
	aloneCut := func() *GroupWorld { return shrunkTo(3, []int{1}, map[int][]int{2: {3}, 3: {2}}) }
	with := func(w *GroupWorld, change func(*GroupWorld)) *GroupWorld { change(w); return w }
	fullAndAlone := func(others string, full ...int) *GroupWorld {
		w := shrunkTo(3, []int{1}, map[int][]int{2: {1, 3}, 3: {1, 2}})
		w.Inst(2).Report.MySQL.Executed = GTIDs(others)
		w.DiskSpace(0, full...)
		w.After(15 * time.Second)
		return w
	}
	for name, tc := range map[string]struct {
		world *GroupWorld
		want  []string
	}{
		"a secondary":                    {secondaryCut(), []string{"c1-2"}},
		"the primary":                    {shrunkTo(4, []int{1, 2}, map[int][]int{3: {2, 4}, 4: {2, 3}}), []string{"c1-1"}},
		"the only member":                {aloneCut(), []string{"c1-1"}},
		"the secondary first, of two":    {shrunkTo(5, []int{1, 2}, map[int][]int{3: {4, 5}, 4: {3, 5}, 5: {3, 4}}), []string{"c1-2"}},
		"not if another can join":        {shrunkTo(5, []int{1, 2}, map[int][]int{3: {1, 4}, 4: {1, 3}, 5: {1, 2}}), nil},
		"not if the others are too few":  {shrunkTo(4, []int{1, 2}, map[int][]int{3: {1}, 4: {1}}), nil},
		"not if one reaches one way":     {shrunkTo(4, []int{1, 2}, map[int][]int{3: {1, 4}, 4: {1}}), nil},
		"not while it has the only copy": {with(aloneCut(), func(w *GroupWorld) { w.Inst(1).Report.MySQL.Executed = GTIDs("4:1-101") }), nil},
		"not while writes go on":         {with(secondaryCut(), func(w *GroupWorld) { w.Inst(1).Report.MySQL.Offline = false }), nil},
		"not on an earlier view":         {with(secondaryCut(), func(w *GroupWorld) { w.View(1, 1, 2).Inst(1).Report.MySQL.Offline = true }), nil},
		"not for an older manager":       {with(secondaryCut(), func(w *GroupWorld) { w.Inst(3).Report.Membership.Reach = nil }), nil},
		"not for one that cannot recover": {
			with(secondaryCut(), func(w *GroupWorld) { w.Inst(3).Report.Membership.JoinProblem = protocol.JoinPurged }), nil,
		},
		"not without a new Pod": {with(secondaryCut(), func(w *GroupWorld) { w.NextPodRefused = "quota" }), nil},

		"the only member, which cannot write what it lacks": {fullAndAlone("4:1-101", 1), []string{"c1-1"}},
		"not if it lacks nothing":                           {fullAndAlone("4:1-100", 1), nil},
		"not for one that cannot write either":              {fullAndAlone("4:1-101", 1, 2), nil},
	} {
		t.Run(name, func(t *testing.T) {
			var deleted []string
			for _, a := range tc.world.Decide().Actions {
				if a.Kind == plan.DeletePod {
					deleted = append(deleted, a.Instance)
				}
			}
			if !slices.Equal(deleted, tc.want) {
				t.Errorf("deletes the Pods of %v, want %v", deleted, tc.want)
			}
		})
	}
}
