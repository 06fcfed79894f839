package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// reinitAfter is how long a fault lasts before the operator re-clones, with -auto-reinit.
const reinitAfter = 15 * time.Second

// repairKind is something that the operator does instead of waiting for the lease or for the user.
type repairKind string

const (
	revocation repairKind = "revocation"
	rewind     repairKind = "rewind"
	autoReinit repairKind = "automatic re-clone"
)

// repair is one of these. id tells it from the others of its kind and instance.
type repair struct {
	kind         repairKind
	instance, id string
	detail       string
}

func (r repair) String() string { return fmt.Sprintf("%s of %s (%s)", r.kind, r.instance, r.detail) }

// repairsIn returns the repairs that one version of the status shows.
func repairsIn(s *api.ClusterStatus) (found []repair) {
	if t := s.PrimaryTransition; t != nil && t.Revocation != nil {
		found = append(found, repair{revocation, t.From, string(t.Revocation.ID), fmt.Sprintf("for generation %d", t.Generation)})
	}
	for _, r := range s.Rewinds {
		found = append(found, repair{rewind, r.Instance, fmt.Sprint(r.Generation), "rolled back " + cmp.Or(r.GTIDSet, "only heartbeat writes")})
	}
	for _, r := range s.Repairs() {
		for n, at := range r.Attempts {
			found = append(found, repair{autoReinit, r.Instance, fmt.Sprint(at.Unix()), fmt.Sprintf("%s, attempt %d of %d a day", r.Cause, n+1, api.MaxAutoReinits)})
		}
	}
	return found
}

// noteRepairs records the repairs that are new.
func (h *history) noteRepairs(found []repair) {
	for _, r := range found {
		h.mu.Lock()
		known := slices.ContainsFunc(h.repairs, func(o repair) bool { return o.kind == r.kind && o.instance == r.instance && o.id == r.id })
		if !known {
			h.repairs = append(h.repairs, r)
		}
		h.mu.Unlock()
		if !known {
			h.say(time.Now(), "operator", r.String())
		}
	}
}

// repaired is a copy of the repairs so far.
func (h *history) repaired() []repair {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.repairs)
}

// describeRepairs counts the repairs, and names the instances that the operator will not re-clone again.
func describeRepairs(all []repair) string {
	counts, attempts, exhausted := map[repairKind]int{}, map[string]int{}, ""
	for _, r := range all {
		counts[r.kind]++
		if r.kind != autoReinit {
			continue
		}
		if attempts[r.instance]++; attempts[r.instance] == api.MaxAutoReinits {
			exhausted += fmt.Sprintf("\nLIMIT REACHED: %s has had its %d automatic re-clones of the day", r.instance, api.MaxAutoReinits)
		}
	}
	return fmt.Sprintf("%d revocations, %d rewinds, %d automatic re-clones%s", counts[revocation], counts[rewind], counts[autoReinit], exhausted)
}

// awaitSelfHealed waits for the operator to repair the Cluster. Its error has the state of each automatic re-clone.
func (r *runner) awaitSelfHealed(ctx context.Context) error {
	err := r.e.AwaitSelfHealed(ctx, r.key, readyWithin)
	if err == nil || ctx.Err() != nil {
		return err
	}
	c, readErr := r.e.Cluster(ctx, r.key)
	if readErr != nil {
		return errors.Join(err, readErr)
	}
	for _, repair := range c.Status.Repairs() {
		if repair.State != api.RepairEnded {
			err = errors.Join(err, fmt.Errorf("the automatic re-clone of %s is in the state %s after %d of %d attempts: %s",
				repair.Instance, repair.State, len(repair.Attempts), api.MaxAutoReinits, repair.Message))
		}
	}
	return fmt.Errorf("a manual step would be needed: %w", err)
}

// relief returns the replica with the fewest automatic re-clones if the primary has none left for the day, or "".
func relief(all []repair, primary string, replicas []string) string {
	attempts := map[string]int{}
	for _, r := range all {
		if r.kind == autoReinit {
			attempts[r.instance]++
		}
	}
	best := slices.MinFunc(replicas, func(a, b string) int { return attempts[a] - attempts[b] })
	if attempts[primary] < api.MaxAutoReinits || attempts[best] >= api.MaxAutoReinits {
		return ""
	}
	return best
}

// stage returns the scene of the next round. It first switches away from a primary that has reached the daily limit of
// automatic re-clones, because a run has far more failovers than that limit is meant for. With heavy work, it also
// switches away from one that has taken the role back, and so would not do that again.
func (r *runner) stage(ctx context.Context) (*scene, error) {
	s, err := r.look(ctx)
	if err != nil {
		return nil, err
	}
	to, why := relief(r.history.repaired(), s.primary, s.replicas), "has no automatic re-clone left today"
	if to == "" && r.heavy && s.resumed {
		to, why = s.replicas[0], "has taken the role back"
	}
	if to == "" {
		return s, nil
	}
	r.say("%s %s: switching over to %s", s.primary, why, to)
	if _, err := r.e.Plugin(ctx, r.key.Namespace, "promote", r.key.Name, to, "--wait"); err != nil {
		return nil, err
	}
	if err := r.settle(ctx, &result{}, time.Now()); err != nil {
		return nil, err
	}
	return r.look(ctx)
}
