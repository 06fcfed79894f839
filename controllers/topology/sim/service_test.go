package sim

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// selected returns the instance that -rw selects, or -1.
func selected(w *World) int { return slices.IndexFunc(w.api.pods[:], w.api.rw.selects) }

func TestRWChangesOnceAndBeforeAnyLabel(t *testing.T) {
	for _, fault := range []Fault{{Kind: AskSwitchover, A: 1}, {Kind: KillServer}, {Kind: LoseMachine}} {
		for seed := range uint64(20) {
			cfg, route := Config{Instances: 3, SemiSync: 1, Revoking: true, MariaDB: seed%2 == 1}, []int{0}
			w, _ := runUntil(t, cfg, seed, []Fault{fault}, 20*time.Second, func(w *World) bool {
				if now := selected(w); now != route[len(route)-1] {
					route = append(route, now)
					if w.api.pods[0].role != api.RolePrimary {
						t.Errorf("%s, seed %d: a label changed before -rw: %s", fault.Kind, seed, w.api.cluster.c.Status.PhaseReason)
					}
				}
				return false
			})
			if old := w.api.pods[0]; fault.Kind == LoseMachine && old != nil && !old.terminating {
				t.Errorf("seed %d: the lost primary's Pod was not deleted", seed)
			}
			if !slices.Equal(route, []int{0, w.primaryNow()}) || w.api.rw.pinned != "" {
				t.Errorf("%s, seed %d: -rw selected %v, and is pinned to %q", fault.Kind, seed, route, w.api.rw.pinned)
			}
		}
	}
}

func TestAFormerPrimaryRefusesClientsUntilAnOperatorReroutesThem(t *testing.T) {
	for seed := range uint64(20) {
		cut := false
		w, _ := runUntil(t, Config{Instances: 3, SemiSync: 1}, seed, []Fault{{Kind: AskSwitchover, A: 1}}, 15*time.Second, func(w *World) bool {
			if !cut && w.api.cluster.c.Status.PrimaryTransition != nil {
				cut = true
				w.strike(Fault{Kind: KillOperator, For: 20 * time.Second})
			}
			return w.primaryNow() == 1 && !w.inst[0].srv.offline
		})
		if w.primaryNow() != 1 || selected(w) != 0 || !w.inst[0].srv.offline {
			t.Errorf("seed %d: the primary is %d, -rw selects %d, which refuses clients: %t", seed, w.primaryNow(), selected(w), w.inst[0].srv.offline)
		}
	}
}
