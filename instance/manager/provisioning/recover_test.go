package provisioning

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/manager/credentials"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/provision"
)

func recoveringData(dir string) (*Subsystem, *api.Cluster) {
	c := &api.Cluster{}
	c.Generation, c.Spec.Bootstrap = 2, &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "old"}}
	c.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionBootstrap, To: "new-1"}
	env := subsystem.Env{Instance: "new-1", Paths: config.Paths{Credentials: dir}, Cluster: func() *api.Cluster { return c }}
	return New(Options{Env: env, Credentials: credentials.New(env)}), c
}

func TestOnlyTheFirstInstanceRecoversAndTheOthersWaitForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, c := recoveringData(t.TempDir())
		if origin, err := d.origin(t.Context()); origin != provision.Recover || err != nil {
			t.Errorf("the first instance: %q, %v", origin, err)
		}
		d.Instance = "new-2"
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if origin, err := d.origin(ctx); err == nil {
			t.Errorf("the second instance did not wait: %q", origin)
		}
		c.Status.CurrentPrimary = "new-1"
		if origin, err := d.origin(t.Context()); origin != provision.Join || err != nil {
			t.Errorf("the second instance: %q, %v", origin, err)
		}
	})
}

func TestARecoveryWaitsForTheRequestOfTheCurrentSpec(t *testing.T) {
	for content, waits := range map[string]bool{"": true, `{"cluster":"old","generation":1}`: true, `{"cluster":"old","generation":2}`: false} {
		synctest.Test(t, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "recovery.json")
			if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			d, _ := recoveringData(t.TempDir())
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			request, err := d.recoveryRequest(ctx, file)
			if errors.Is(err, context.DeadlineExceeded) != waits || !waits && request.Cluster != "old" {
				t.Errorf("%q: got %+v, %v", content, request, err)
			}
		})
	}
}

func TestARecoveryNeedsApplicationCredentialsOnlyWithASecret(t *testing.T) {
	dir := t.TempDir()
	d, c := recoveringData(dir)
	if owner, err := d.recoveryOwner(t.Context()); owner.User != "" || err != nil {
		t.Errorf("without a Secret: %+v, %v", owner, err)
	}
	c.Recovery().Secret = &corev1.LocalObjectReference{Name: "credentials"}
	err := errors.Join(os.Mkdir(filepath.Join(dir, "app"), 0o700),
		os.WriteFile(filepath.Join(dir, "app", "username"), []byte("root"), 0o600), os.WriteFile(filepath.Join(dir, "app", "password"), []byte("new"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.recoveryOwner(t.Context()); err == nil {
		t.Error("root was accepted as the owner")
	}
	c.Recovery().Owner = "shop"
	if owner, err := d.recoveryOwner(t.Context()); owner != (provision.Account{User: "shop", Password: "new"}) || err != nil {
		t.Errorf("with an owner: %+v, %v", owner, err)
	}
}

func TestNoDataIsCreatedForBootstrappedGroup(t *testing.T) {
	for _, recovers := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			d, c := recoveringData(t.TempDir())
			if !recovers {
				c.Spec.Bootstrap = nil
			}
			c.Status.GroupReplication = &api.GroupReplicationStatus{Bootstrapped: true}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if origin, err := d.origin(ctx); err == nil || awaitsRecovery(c) {
				t.Errorf("the target of a bootstrap has the origin %q", origin)
			}
		})
	}
}
