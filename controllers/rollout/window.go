package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

// orderGrace is how long an order to recreate a Pod outlasts its window or turn. Without a limit, a restart that the
// topology cannot carry out yet could happen at any time of day.
const orderGrace = protocol.MaxWarmUp + 5*time.Minute

// waitsForWindow reports whether an instance's restart must wait for a maintenance window. If so, it has set the state.
func (p *pass) waitsForWindow(i *Instance) bool {
	m := schedule.MaintenanceAt(p.Cluster.Spec.MaintenanceWindows, p.Now)
	if m.Open || p.neverWaits(i) {
		return false
	}
	if !m.Start.IsZero() {
		p.recheck(m.Start.Sub(p.Now))
	}
	p.hold(i, api.ReasonWaitingForWindow, fmt.Sprintf("the rollout needs a restart%s, and is waiting for %s; kubectl cnmsql rollout now %s skips the wait",
		p.restartCause(i), m.Awaited(), p.Cluster.Name))
	return true
}

// restartCause is why a change could not be applied to the running instance, in parentheses; empty if that was not tried.
func (p *pass) restartCause(i *Instance) string {
	if f := (resizer{p}).fallbackOf(i.Name); f != nil {
		return " (" + f.Message + ")"
	}
	if r := i.reload(p.target); r != nil && r.Outcome == protocol.ReloadNeedsRestart && r.Error != "" {
		return " (" + r.Error + ")"
	}
	return ""
}

// waitsForTurn reports whether an instance's restart must wait for the Cluster's turn in a catalog update. If so, it has
// set the state, which also requests the turn. So it must be the last check before a restart.
func (p *pass) waitsForTurn(i *Instance) bool {
	u := api.CatalogUpdateOf(p.Cluster)
	if u == nil || u.Image != p.Cluster.WantedImage() || u.State == api.CatalogRolling || p.neverWaits(i) {
		return false
	}
	if end := schedule.MaintenanceAt(p.Cluster.Spec.MaintenanceWindows, p.Now).End; !end.IsZero() {
		p.recheck(end.Sub(p.Now))
	}
	p.hold(i, u.Reason(), cmp.Or(u.Message, "the update to "+u.Image+" is waiting for its turn"))
	return true
}

// OvertakesCatalog reports whether the spec has just changed in a way that may need no restart, while a catalog's image
// is waiting or has failed its check, and has reached no instance. The change then rolls out first, since it would
// otherwise wait with the image.
func OvertakesCatalog(c *api.Cluster) bool {
	u, r := api.CatalogUpdateOf(c), c.Status.Rollout
	if u == nil || u.Image != c.WantedImage() || u.Image == u.From || c.UpdateStrategy() == api.UpdateManual {
		return false
	}
	if r == nil || r.Underway() || r.Target == c.Revision() {
		return false
	}
	if r.State != api.RolloutWaiting && (r.State != api.RolloutBlocked || u.Failed != api.CatalogFailedCheck) {
		return false
	}
	stable, hasStable := c.WithInputs(r.Stable)
	waiting, hasTarget := c.WithInputs(r.TargetInputs)
	own := *c
	own.Status.Catalog = &api.CatalogStatus{Image: u.From}
	return hasStable && hasTarget && waiting.Spec.ImageName == u.Image && objects.ShapeOf(&own) == objects.ShapeOf(stable)
}

// nameCatalog adds the remedy for a failure that a catalog's change has caused. The spec is not at fault then.
func (p *pass) nameCatalog() {
	u := api.CatalogUpdateOf(p.Cluster)
	if u != nil && u.Failed != "" && (p.r.State == api.RolloutHalted || p.r.State == api.RolloutBlocked) {
		remedy := fmt.Sprintf("; if the image is at fault, correct %s, or replace spec.imageCatalogRef with imageName: %s", p.Cluster.Status.Catalog.Source, u.From)
		p.r.Message = strings.TrimSuffix(p.r.Message, remedy) + remedy
	}
}

func (p *pass) hold(i *Instance, reason, message string) {
	if s := p.r.Step; s != nil {
		// A crash during the wait is not the change's fault.
		s.Recreate, s.Method, s.Restarts = false, "", i.restarts()
	}
	p.set(api.RolloutWaiting, reason, "%s", message)
	p.announce(api.EventRolloutWaiting, false)
	if slices.ContainsFunc(p.members, func(i *Instance) bool { return !i.Running() && p.unfenced(i) }) {
		// Whether it needs a repair shows only with time.
		p.recheck(pollBlocked)
	}
}

// neverWaits reports whether an instance's update needs neither a window nor a turn.
func (p *pass) neverWaits(i *Instance) bool {
	leftToUser := p.isPrimary(i) && p.Cluster.UpdateStrategy() == api.UpdateSupervised
	return leftToUser || api.RollsOutNow(p.decided()) || p.needsRepair(i) || resizer{p}.heldUpBy(i) || p.restartBegun(i)
}

// needsRepair reports whether an instance is down for a cause that the change may remove. A Pod that was merely evicted
// returns with the revision that it had, and damaged data need a re-clone.
func (p *pass) needsRepair(i *Instance) bool {
	status := &p.Cluster.Status
	switch {
	case status.Discarding(i.Name) != nil, i.Report != nil && i.Report.Server.DamagedExits > 0, resizer{p}.onlyShrinks(i):
		return false
	case i.Pod == nil:
		return slices.Contains(status.FailedInstances, i.Name)
	}
	return i.failing() || i.outsideGroup() && i.Report.Membership != nil && i.Report.Membership.JoinError != ""
}

// restartBegun reports whether the step of an instance has gone too far to wait.
func (p *pass) restartBegun(i *Instance) bool {
	s := p.r.Step
	if s == nil {
		return false
	}
	handedOver := !p.isPrimary(i) && (s.Method != "" && s.Method != api.UpdateByRecreate || p.r.State == api.RolloutWaitingForUser)
	return handedOver || s.Recreate && (p.Cluster.Status.PendingTransition() != nil || !p.elapsed(s.StartedAt.Time, orderGrace))
}

// nextInstance is the first instance in turn. While restarts wait, one that needs a repair goes ahead of it.
func (p *pass) nextInstance(pending []*Instance) *Instance {
	ordered := p.inTurn(pending)
	if at := slices.IndexFunc(ordered, p.repairDue); at > 0 && p.r.State == api.RolloutWaiting {
		return ordered[at]
	}
	return ordered[0]
}

func (p *pass) repairDue(i *Instance) bool { return p.turn(i) <= turnDown && p.needsRepair(i) }

// yieldToRepair abandons a step whose restart is waiting, if another instance needs a repair.
func (p *pass) yieldToRepair() {
	if p.r.Step == nil || p.r.State != api.RolloutWaiting {
		return
	}
	i := p.instance(p.r.Step.Instance)
	untouched := i.hasOldPod(p.r.Step) && i.Running() && i.Revision != p.target && !i.reloaded(p.target)
	if untouched && slices.ContainsFunc(p.pending(), p.repairDue) {
		p.r.Step = nil
		p.withdraw(named(i.Name))
	}
}
