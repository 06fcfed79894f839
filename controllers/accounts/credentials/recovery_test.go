package credentials

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func recovering(r api.RecoveryConfiguration) *api.Cluster {
	c := aCluster()
	c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &r}
	c.Default()
	return c
}

func TestARecoveredClusterHasNoGeneratedApplicationSecret(t *testing.T) {
	var created []string
	for _, s := range decide(recovering(api.RecoveryConfiguration{Source: "old"}), make([]found, 3)).steps {
		created = append(created, s.secret)
	}
	if want := []string{"c1-root", "c1-replication", "c1-control"}; !slices.Equal(created, want) {
		t.Errorf("created %v, want %v", created, want)
	}

	removed := aCluster()
	removed.Status.CurrentPrimary, removed.Status.Recovery = "c1-1", &api.RecoveryStatus{BackupID: "b"}
	p := decide(removed, slices.Delete(complete(), 1, 2))
	if got := p.condition(nil); got.Reason != api.ReasonReconciled {
		t.Errorf("after bootstrap.recovery was removed: %s", got.Message)
	}
}

func TestTheSecretOfARecoveryIsCheckedAndNeverCreated(t *testing.T) {
	c := recovering(api.RecoveryConfiguration{Source: "old", Owner: "shop", Secret: &corev1.LocalObjectReference{Name: "mine"}})
	for want, app := range map[string]found{
		"spec.bootstrap.recovery.secret": {},
		`must be "shop"`:                 secret("other", "p"),
		"password missing":               secret("shop", ""),
		"is complete":                    secret("shop", "p"),
	} {
		seen := complete()
		seen[1] = app
		p := decide(c, seen)
		if got := p.condition(nil).Message; len(p.steps) > 0 || !strings.Contains(got, want) {
			t.Errorf("steps %v, message %q; want none and %q", p.steps, got, want)
		}
	}
}
