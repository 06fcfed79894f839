package relaylog

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
)

func TestACrashedPrimaryWaitsOutAPartition(t *testing.T) {
	t.Run("MySQL", func(t *testing.T) {
		waitsOutAPartition(t, role.Crash{Instance: "c-1", Cuts: true, Unclean: true, Acks: role.AckRecord{Generation: 1}})
	})
	t.Run("MariaDB", func(t *testing.T) { waitsOutAPartition(t, role.Crash{Instance: "c-1", Unclean: true}) })
}

func waitsOutAPartition(t *testing.T, crash role.Crash) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		cluster := &api.Cluster{Status: api.ClusterStatus{InstanceNames: []string{"c-1", "c-2"}, CurrentPrimary: "c-1", CurrentPrimaryGeneration: 1}}
		cluster.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: new(true)}
		cluster.Spec.MinSyncReplicas, cluster.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
		heals := time.Now().Add(time.Hour)
		var g *Guard
		g = NewGuard(Options{Live: func(context.Context) (*api.Cluster, error) {
			if g.StartDelay() == "" {
				t.Error("the wait is not reported")
			}
			if time.Now().Before(heals) {
				return nil, errors.New("unreachable")
			}
			return cluster, nil
		}})
		cached := func() *api.Cluster { return cluster }

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, _, err := g.awaitDecision(ctx, crash, cached); !errors.Is(err, context.DeadlineExceeded) || g.StartDelay() != "" {
			t.Errorf("the wait ended with %v, and is reported as %q", err, g.StartDelay())
		}

		decided, _, err := g.awaitDecision(t.Context(), crash, cached)
		if waited := time.Since(heals); err != nil || role.DecideRecovery(decided) != role.KeepTail || waited != role.SuccessorWait {
			t.Errorf("%s after the partition: %+v, %v", waited, decided, err)
		}
	})
}

func TestARecalledPrimaryStartsWithoutWaitingForItsNextPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recall := time.Now().Add(livePoll + time.Millisecond)
		cached := func() *api.Cluster {
			c := &api.Cluster{Status: api.ClusterStatus{InstanceNames: []string{"c-1", "c-2"}, CurrentPrimary: "c-1", CurrentPrimaryGeneration: 1}}
			c.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: new(true)}
			c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
			c.Status.PrimaryTransition = &api.PrimaryTransition{From: "c-1", To: "c-2", Generation: 2, Recalled: time.Now().After(recall)}
			return c
		}
		g := NewGuard(Options{Live: func(context.Context) (*api.Cluster, error) { return cached(), nil }})
		decided, _, err := g.awaitDecision(t.Context(), role.Crash{Instance: "c-1", Unclean: true}, cached)
		if late := time.Since(recall); err != nil || !decided.Recalled || late > cachePoll {
			t.Errorf("decided %s after the recall, want at most %s: %+v, %v", late, cachePoll, decided, err)
		}
	})
}
