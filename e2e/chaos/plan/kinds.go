package plan

import (
	"maps"
	"slices"
	"time"
)

// Kind is a sort of fault.
type Kind string

// Kinds of faults, each with what happens.
const (
	KillServer         Kind = "kill-server"          // kill -9 of mysqld
	KillRepeatedly     Kind = "kill-repeatedly"      // the same three times, up to 20 s apart
	KillTogether       Kind = "kill-together"        // kill -9 of the servers of the primary and of one replica at once
	KillTwo            Kind = "kill-two"             // the same of the target and the next instance: a group loses its majority
	KillAll            Kind = "kill-all"             // the same of all instances
	KillManager        Kind = "kill-manager"         // kill -9 of the instance manager, which stops its container
	KillContainer      Kind = "kill-container"       // containerd kills every process of the container
	HangServer         Kind = "hang-server"          // SIGSTOP of mysqld, SIGCONT later
	HangManager        Kind = "hang-manager"         // the same of the manager alone
	HangWatchdog       Kind = "hang-watchdog"        // the same of the watchdog alone
	FreezeContainer    Kind = "freeze-container"     // all of the container at once, by its control group
	DeletePod          Kind = "delete-pod"           // with the Pod's own grace period
	DeletePodNow       Kind = "delete-pod-now"       // with none
	CutAPI             Kind = "cut-api"              // the node and its Pods cannot reach the API server
	CutPeers           Kind = "cut-peers"            // the node and its Pods reach no other node
	CutAll             Kind = "cut-all"              // the node is partitioned from everything
	KillNode           Kind = "kill-node"            // the node crashes, and is started later
	CordonNode         Kind = "cordon-node"          // the node becomes unschedulable
	DiskFull           Kind = "disk-full"            // the node's volumes have no free space
	APIHangs           Kind = "api-hangs"            // SIGSTOP of the API server
	APIAway            Kind = "api-away"             // the API server refuses every connection
	KillOperator       Kind = "kill-operator"        // kill -9 of the operator, repeatedly
	HangOperator       Kind = "hang-operator"        // SIGSTOP of the operator
	Switchover         Kind = "switchover"           // a planned change of primary
	SwitchoverWithdraw Kind = "switchover-withdrawn" // one that is cancelled soon after
	FenceInstance      Kind = "fence-instance"       // the instance is fenced, and unfenced later
	WedgeServer        Kind = "wedge-server"         // SIGSTOP of mysqld, and no SIGCONT
	WedgeReplicas      Kind = "wedge-replicas"       // the same of both replicas, so that no acker is left
	FreezeVolume       Kind = "freeze-volume"        // the file system of the instance's volume is frozen
	FlushStatus        Kind = "flush-status"         // FLUSH STATUS as root on each replica
	SlowSwitchover     Kind = "slow-switchover"      // a switchover right after a slow ALTER TABLE
)

// about holds the planning properties of a kind.
type about struct {
	targets []Target
	weights []int
	// shortest and longest bound its duration. Both are 0 for an instantaneous fault.
	shortest, longest time.Duration
	// area: two kinds in the same area are not done to the same target in one round.
	area string
	// idle kinds matter only while the primary changes.
	idle bool
}

var (
	instances    = []Target{Primary, First, Second}
	mostlyOfThem = []int{3, 1, 1} // the primary is hit more often
	replicas     = []Target{First, Second}
	anyReplica   = []int{1, 1}
	noInstance   = []Target{Everybody}
)

func lasting(area string, shortest, longest time.Duration) about {
	return about{targets: instances, weights: mostlyOfThem, shortest: shortest * time.Second, longest: longest * time.Second, area: area}
}

func control(area string, shortest, longest time.Duration, idle bool) about {
	return about{targets: noInstance, weights: []int{1}, shortest: shortest * time.Second, longest: longest * time.Second, area: area, idle: idle}
}

// Kinds are all of them.
var Kinds = map[Kind]about{
	KillServer:         lasting("", 0, 0),
	KillRepeatedly:     {targets: []Target{Primary}, weights: []int{1}},
	KillTogether:       {targets: replicas, weights: anyReplica},
	KillTwo:            {targets: instances, weights: []int{1, 1, 1}},
	KillAll:            control("", 0, 0, false),
	KillManager:        lasting("container", 0, 0),
	KillContainer:      lasting("container", 0, 0),
	HangServer:         lasting("processes", 2, 45),
	HangManager:        lasting("processes", 2, 45),
	HangWatchdog:       lasting("processes", 2, 30),
	FreezeContainer:    lasting("processes", 2, 45),
	DeletePod:          lasting("pod", 0, 0),
	DeletePodNow:       lasting("pod", 0, 0),
	CutAPI:             lasting("node", 4, 50),
	CutPeers:           lasting("node", 4, 50),
	CutAll:             lasting("node", 4, 50),
	KillNode:           lasting("node", 2, 45),
	CordonNode:         lasting("", 3, 25),
	DiskFull:           lasting("disk", 5, 40),
	FreezeVolume:       lasting("disk", 2, 45),
	WedgeServer:        lasting("processes", 0, 0),
	WedgeReplicas:      control("", 0, 0, false),
	FlushStatus:        control("", 0, 0, false),
	SlowSwitchover:     {targets: replicas, weights: anyReplica, area: "switchover"},
	FenceInstance:      lasting("fence", 3, 40),
	APIHangs:           control("api", 3, 60, false),
	APIAway:            control("api", 3, 60, false),
	KillOperator:       control("operator", 5, 25, true),
	HangOperator:       control("operator", 3, 25, true),
	Switchover:         {targets: replicas, weights: anyReplica, area: "switchover"},
	SwitchoverWithdraw: {targets: replicas, weights: anyReplica, shortest: 100 * time.Millisecond, longest: 4 * time.Second, area: "switchover"},
}

// All are the names of all kinds.
func All() []Kind { return slices.Sorted(maps.Keys(Kinds)) }

// Original are the kinds that published seeds were drawn from.
func Original() []Kind { return allBut(KillTogether, KillTwo, KillAll) }

// ForMariaDB are the kinds that MariaDB's published seeds were drawn from.
func ForMariaDB() []Kind { return allBut(KillTwo, KillAll) }

// ForGroups are the kinds for Group Replication, which has no watchdog. KillTwo covers KillTogether.
func ForGroups() []Kind { return allBut(HangWatchdog, KillTogether) }

// allBut also leaves out the kinds that only Stalls and ForHeavyWork have, so that published seeds keep their rounds.
func allBut(kinds ...Kind) []Kind {
	kinds = append(kinds, WedgeServer, WedgeReplicas, FreezeVolume, FlushStatus, SlowSwitchover, KillRepeatedly)
	return slices.DeleteFunc(All(), func(k Kind) bool { return slices.Contains(kinds, k) })
}
