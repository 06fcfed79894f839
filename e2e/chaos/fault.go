package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/e2e/chaos/plan"
	"cnmsql.co/operator/e2e/framework"
)

// healWithin bounds a repair that needs the API server, which another fault may have disabled.
const healWithin = 3 * time.Minute

// fault can be injected and repaired. Both methods return a short description of what they did. heal is called once for
// each begin, even for a failed one, which may have been partly done.
type fault interface {
	begin(ctx context.Context) (string, error)
	heal(ctx context.Context) (string, error)
}

// make builds a planned fault, for the instances' roles at the start of the round.
func (s *scene) make(f plan.Fault) fault {
	name := s.instance(f.Target)
	node := s.nodes[name]
	lab := s.r.e.Lab
	c := s.container(name)
	switch f.Kind {
	case plan.KillServer:
		return kill{lab, c, framework.Server}
	case plan.KillRepeatedly:
		return killRepeatedly{kill{lab, c, framework.Server}, f.Seed}
	case plan.KillTogether, plan.KillTwo, plan.KillAll:
		return s.killServers(f.Kind, name)
	case plan.KillManager:
		return kill{lab, c, framework.Manager}
	case plan.KillContainer:
		return killContainer{lab, c}
	case plan.HangServer:
		return hang{lab, c, framework.Server}
	case plan.HangManager:
		return hang{lab, c, framework.Manager}
	case plan.HangWatchdog:
		return hang{lab, c, framework.Watchdog}
	case plan.FreezeContainer:
		return freeze{lab, c}
	case plan.DeletePod:
		return deletePod{s.r.e, c, nil}
	case plan.DeletePodNow:
		return deletePod{s.r.e, c, new(int64(0))}
	case plan.CutAPI:
		return cut{lab, node, "api"}
	case plan.CutPeers:
		return cut{lab, node, "peers"}
	case plan.CutAll:
		return cut{lab, node, ""}
	case plan.KillNode:
		return killNode{lab, node}
	case plan.CordonNode:
		return cordon{s.r.e, node}
	case plan.APIHangs:
		return hangAPI{lab}
	case plan.APIAway:
		return awayAPI{lab}
	case plan.KillOperator:
		return &killOperator{e: s.r.e, nodes: s.allNodes, seed: f.Seed}
	case plan.HangOperator:
		return hangOperator{s.r.e, s.allNodes, f.Seed}
	default:
		return s.stall(f.Kind, name)
	}
}

func (s *scene) container(instance string) framework.Container {
	return framework.Container{Node: s.nodes[instance], Namespace: s.r.key.Namespace, Name: "mysql", Pod: instance}
}

// stall builds a fault of a volume, or a hang that is not repaired.
func (s *scene) stall(kind plan.Kind, instance string) fault {
	lab := s.r.e.Lab
	switch kind {
	case plan.WedgeServer:
		return wedge{s, []string{instance}}
	case plan.WedgeReplicas:
		return wedge{s, s.replicas}
	case plan.FreezeVolume:
		return &disturbVolume{lab: lab, volume: s.volumes[instance], fault: framework.Frozen}
	case plan.DiskFull:
		if s.r.onCSI() {
			return &disturbVolume{lab: lab, volume: s.volumes[instance], fault: framework.Full}
		}
		return fillDisk{lab, s.nodes[instance], s.r.limitedDisks}
	default:
		return s.ask(kind, instance)
	}
}

// killServers is one of the faults that kill several servers at once.
func (s *scene) killServers(kind plan.Kind, target string) (f killTogether) {
	names := append([]string{s.primary}, s.replicas...)
	switch kind {
	case plan.KillTogether:
		names = []string{s.primary, target}
	case plan.KillTwo:
		names = []string{target, names[(slices.Index(names, target)+1)%len(names)]}
	default: // all of them
	}
	for _, name := range names {
		f = append(f, kill{s.r.e.Lab, s.container(name), framework.Server})
	}
	return f
}

// ask builds a user's request.
func (s *scene) ask(kind plan.Kind, instance string) fault {
	switch kind {
	case plan.Switchover:
		return switchover{r: s.r, to: instance}
	case plan.SwitchoverWithdraw:
		return switchover{r: s.r, to: instance, back: s.instance(plan.Primary)}
	case plan.SlowSwitchover:
		return slowSwitchover{switchover{r: s.r, to: instance}}
	case plan.FlushStatus:
		return flushStatus{s}
	case plan.FenceInstance:
		return fenceInstance{s.r, instance}
	default:
		return s.scenario(kind, instance)
	}
}

// unknown is a kind that the plan has but this program does not implement.
type unknown struct{ kind plan.Kind }

func (u unknown) begin(context.Context) (string, error) {
	return "", fmt.Errorf("unknown fault %s", u.kind)
}
func (unknown) heal(context.Context) (string, error) { return "", nil }
