package catalog

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/rollout"
)

// turnTimeout ends the turn of a Cluster that has begun no step for this long, so that it cannot hold up the others.
const turnTimeout = time.Hour

// turn is api.CatalogChecking, api.CatalogRolling or noTurn.
type turn = api.CatalogUpdateState

const noTurn turn = ""

// update decides a Cluster's part in a catalog update. It changes only the Cluster's status.catalog.
type update struct {
	*api.CatalogUpdate
	c   *api.Cluster
	now time.Time
}

// track stores the resolved status in c. If it is the catalog that has changed, the Cluster keeps its image, and the new
// one is recorded as an update. A new Cluster and a changed reference get their image at once.
func track(c *api.Cluster, resolved *api.CatalogStatus, now time.Time) {
	s := c.Status.Catalog
	if resolved == nil || s == nil || s.Image == "" || c.Status.CurrentPrimary == "" ||
		s.Series != resolved.Series || s.Source != "" && s.Source != resolved.Source {
		c.Status.Catalog = resolved
		return
	}
	s.Source, s.Problem = resolved.Source, resolved.Problem
	u := update{s.Update, c, now}
	next := &api.CatalogUpdate{Image: resolved.Image, From: s.Image, SeenAt: metav1.NewTime(now).Rfc3339Copy(), State: api.CatalogWaiting}
	switch {
	case s.Update == nil || u.finished():
	case u.Image == resolved.Image:
		if u.noteFailure(); rollout.OvertakesCatalog(c) {
			u.withdraw()
		}
		return
	case u.withdraw():
		next.From = u.From
	default:
		// Some instances run the replaced image, which must not reach the others.
		next.From, next.State, next.TurnStartedAt, next.Degraded = u.From, u.State, u.TurnStartedAt, u.Degraded
		s.Image, s.Update = next.Image, next
		return
	}
	if s.Update = nil; next.Image != s.Image {
		s.Update = next
	}
}

// taken reports whether the Cluster wants the new image, so that its rollout can open.
func (u update) taken() bool { return u.c.Status.Catalog.Image == u.Image }

// restsOn reports whether all instances are built from the stable revision, and that has the image.
func (u update) restsOn(image string) bool {
	r := u.c.Status.Rollout
	if r == nil || r.Underway() {
		return false
	}
	stable, ok := u.c.WithInputs(r.Stable)
	return ok && stable.Spec.ImageName == image
}

func (u update) manual() bool { return u.c.UpdateStrategy() == api.UpdateManual }

// leftToUser reports whether only a restart by the user brings the image to the instances.
func (u update) leftToUser() bool { return u.manual() && !u.c.Status.Rollout.Underway() }

// finished is false for a manual Cluster for as long as a stop could take the image back.
func (u update) finished() bool {
	return u.taken() && (u.restsOn(u.Image) || u.leftToUser() && !u.restsOn(u.From))
}

// withdraw returns the Cluster to its former image, so that its own changes can roll out without the new one. It reports
// false if an instance may already have the new one.
func (u update) withdraw() bool {
	if u.taken() && !u.restsOn(u.From) {
		return false
	}
	u.c.Status.Catalog.Image = u.From
	return true
}

// rollout is the open rollout of the present revision; nil if there is none, or not yet.
func (u update) rollout() *api.RolloutStatus {
	if r := u.c.Status.Rollout; r.Open() && r.Target == u.c.Revision() {
		return r
	}
	return nil
}

// imageReasons are the reasons of a blocked or halted rollout that an image can cause.
var imageReasons = []string{
	api.ReasonImagePull, api.ReasonTrialFailed, api.ReasonConfigurationRefused, api.ReasonSeriesMismatch,
	api.ReasonUnsupportedUpgrade, api.ReasonServerDoesNotStart, api.ReasonReplicationBroken,
}

// noteFailure records a failure that the image can have caused. The record stays until the Cluster gets past that stage,
// so that a retry does not release the image to others.
func (u update) noteFailure() {
	r := u.rollout()
	if r == nil || !u.taken() {
		return
	}
	if r.Checked && u.Failed == api.CatalogFailedCheck {
		u.Failed = ""
	}
	// With that reason, a blocked rollout lacks a volume or a node.
	failed := r.State == api.RolloutHalted || r.State == api.RolloutBlocked && !r.Checked && r.Reason != api.ReasonServerDoesNotStart
	switch {
	case u.Failed != "" || !failed || !slices.Contains(imageReasons, r.Reason) || !u.changesOnlyImage(r):
	case !r.Checked:
		u.Failed = api.CatalogFailedCheck
	case u.State == api.CatalogRolling && !u.Degraded:
		u.Failed = api.CatalogFailedInstance
	}
}

func (u update) changesOnlyImage(r *api.RolloutStatus) bool {
	before := *u.c
	before.Status.Catalog = &api.CatalogStatus{Image: u.From}
	return before.RevisionInputs() == r.Stable && u.From != u.Image
}

// heldTurn is the turn that an update's status records. u may be nil.
func heldTurn(u *api.CatalogUpdate) turn {
	if u != nil && (u.State == api.CatalogChecking || u.State == api.CatalogRolling) {
		return u.State
	}
	return noTurn
}

// turnLeft is the time until the held turn ends; zero without one.
func (u update) turnLeft() time.Duration {
	if u.TurnStartedAt == nil {
		return 0
	}
	since := u.TurnStartedAt.Time
	if r := u.rollout(); r != nil && r.Step != nil && r.Step.StartedAt.After(since) {
		since = r.Step.StartedAt.Time
	}
	return max(0, turnTimeout-u.now.Sub(since))
}

// requestedNow reports whether the user has asked for this update now, as opposed to an earlier rollout.
func (u update) requestedNow() bool {
	return api.RollsOutNow(u.c) && (!u.c.Status.Rollout.Open() || u.taken() && u.rollout() != nil)
}

// neededTurn is the turn that the Cluster can use now. One that waits for anything else needs none.
func (u update) neededTurn() turn {
	r, held := u.rollout(), heldTurn(u.CatalogUpdate)
	switch {
	case !u.taken():
		return u.firstTurn(r)
	case u.leftToUser(), held != noTurn && u.turnLeft() == 0:
		return noTurn
	case r == nil || r.State == api.RolloutChecking:
		return held
	case r.State == api.RolloutWaiting && r.Reason != api.ReasonWaitingForWindow:
		return api.CatalogRolling
	case r.State != api.RolloutProgressing || r.Reason == api.ReasonInstancesNotReady || r.Reason == api.ReasonNoSwitchoverTarget:
		return noTurn
	case u.requestedNow() && r.Step != nil && u.now.Sub(r.Step.StartedAt.Time) < turnTimeout:
		return api.CatalogRolling
	}
	return held
}

// firstTurn is the turn with which the Cluster takes the image. own is the rollout of its own change, if any.
func (u update) firstTurn(own *api.RolloutStatus) turn {
	switch r := u.c.Status.Rollout; {
	case u.awaitsStable():
		return noTurn
	case own == nil && r.Open() && (r.State == api.RolloutWaiting || u.Failed == api.CatalogFailedCheck):
		// The rollout of its own change has not opened yet.
		return noTurn
	case own != nil && (own.State == api.RolloutChecking || own.State == api.RolloutProgressing || api.RollsOutNow(u.c) && own.State == api.RolloutWaiting):
		return noTurn
	case u.manual(), !u.requestedNow() && !schedule.MaintenanceAt(u.c.Spec.MaintenanceWindows, u.now).Open:
		return api.CatalogChecking
	}
	return api.CatalogRolling
}

// awaitsStable reports whether the Cluster has no stable revision yet, and will get one without the new image. Without
// one, a failure could not be put down to the image, nor the image withdrawn. A failed rollout may need the image as its repair.
func (u update) awaitsStable() bool {
	r := u.c.Status.Rollout
	if r == nil {
		return rollout.AwaitsFirstStatus(u.c)
	}
	return r.Stable == "" && !u.manual() && r.State != api.RolloutHalted && r.State != api.RolloutBlocked
}

// stoppable reports whether failures elsewhere stop this Cluster. A turn that has begun continues, and a Cluster on which
// the image failed may retry it.
func (u update) stoppable(needed turn) bool {
	return u.Failed == "" && !u.requestedNow() && (needed == noTurn || needed != heldTurn(u.CatalogUpdate))
}

func (u update) grant(t turn) {
	status := &u.c.Status
	if u.State != t {
		u.State, u.TurnStartedAt, u.Message = t, new(metav1.NewTime(u.now).Rfc3339Copy()), ""
		u.Degraded = int(status.ReadyInstances) < len(status.InstanceNames)
	}
	status.Catalog.Image = u.Image
}

func (u update) wait(needed turn, limit int) {
	u.State, u.TurnStartedAt, u.Message = api.CatalogWaiting, nil, ""
	switch {
	case needed != noTurn:
		u.Message = fmt.Sprintf("the update to %s is waiting for its turn: the operator updates Clusters %d at a time "+
			"(--max-concurrent-catalog-updates); kubectl cnmsql rollout now %s skips the wait", u.Image, limit, u.c.Name)
	case !u.taken():
		u.Message = fmt.Sprintf("the update to %s is waiting for the present rollout to finish", u.Image)
	}
}

// stop names no other Cluster, since those may belong to other tenants.
func (u update) stop() {
	u.withdraw()
	u.State, u.TurnStartedAt = api.CatalogStopped, nil
	u.Message = fmt.Sprintf("the update to %s is stopped, because that image failed on other Clusters: correct %s, or repair and "+
		"retry their rollouts; kubectl cnmsql rollout now %s updates this Cluster anyway", u.Image, u.c.Status.Catalog.Source, u.c.Name)
}
