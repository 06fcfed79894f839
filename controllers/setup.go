// Package controllers registers all reconcilers of Clusters.
//
// Each reconciler is a package with its own field manager and its own part of the status. They share only the caches
// and the instance observer that this package creates.
package controllers

import (
	"context"
	"fmt"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/controllers/accounts/declared"
	"cnmsql.co/operator/controllers/accounts/passwords"
	"cnmsql.co/operator/controllers/accounts/sourcesecrets"
	"cnmsql.co/operator/controllers/backup"
	"cnmsql.co/operator/controllers/backup/archive"
	"cnmsql.co/operator/controllers/backup/restore"
	"cnmsql.co/operator/controllers/backup/schedule"
	"cnmsql.co/operator/controllers/certificates"
	"cnmsql.co/operator/controllers/fencing"
	"cnmsql.co/operator/controllers/housekeeping"
	"cnmsql.co/operator/controllers/lease"
	"cnmsql.co/operator/controllers/monitoring"
	"cnmsql.co/operator/controllers/rollout/catalog"
	"cnmsql.co/operator/controllers/rollout/managers"
	rollout "cnmsql.co/operator/controllers/rollout/reconciler"
	"cnmsql.co/operator/controllers/rollout/settings"
	"cnmsql.co/operator/controllers/runtime/observer"
	"cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/controllers/services"
	"cnmsql.co/operator/controllers/topology"
	"cnmsql.co/operator/controllers/volumes"
)

// Options configure all controllers.
type Options struct {
	// Rights are the operator's permissions. The manager's cache must be built for their namespaces.
	Rights scope.Rights
	// OperatorImage is the image with the instance manager, for the init container of every Pod.
	OperatorImage string
	// InstanceManager is the path of the binary for in-place upgrades.
	InstanceManager string
	// MaxConcurrentReconciles is how many Clusters each controller works on at once; 0 means one.
	MaxConcurrentReconciles int
	// MaxConcurrentCatalogUpdates is how many Clusters roll out a catalog's new image at once; 0 means one.
	MaxConcurrentCatalogUpdates int
	// CatalogLimitPerNamespace applies that limit to each namespace separately, unless FleetWideUpgrades is set.
	CatalogLimitPerNamespace bool
	// FleetWideUpgrades lets a namespace delay and stop the catalog updates and in-place upgrades of the others.
	FleetWideUpgrades bool
	// LeaderLease is the Lease on which operators elect their leader; the manager must then not run its own election.
	// An empty namespace means the Pod's. Without a name, the controllers reconcile whenever the manager runs them.
	LeaderLease types.NamespacedName
	// Additional registers further controllers, with a manager whose client writes only as the leader. It may be nil.
	Additional func(manager.Manager)
}

// Scheme returns a scheme with every kind that the controllers use.
func Scheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, api.AddToScheme, cmv1.AddToScheme, snapshotv1.AddToScheme} {
		if err := add(scheme); err != nil {
			return nil, fmt.Errorf("registering kinds: %w", err)
		}
	}
	return scheme, nil
}

// SetupWithManager registers all controllers.
func SetupWithManager(ctx context.Context, mgr manager.Manager, o Options) error {
	failovers := &queue.SurgeTracker{}
	mgr, err := guard(scope.Indexed(mgr), o, failovers)
	if err != nil {
		return err
	}
	secrets, err := scope.Secrets(mgr, o.Rights.Namespaces...)
	if err != nil {
		return err
	}
	if err := awaitRights(mgr, o); err != nil {
		return err
	}
	instances := newObserver(mgr)
	if err := mgr.Add(instances); err != nil {
		return fmt.Errorf("adding the observer of instances: %w", err)
	}
	n, background := o.MaxConcurrentReconciles, register.Background(mgr, failovers)
	for _, setup := range []func() error{
		func() error { return housekeeping.SetupPolicies(mgr, o.Rights.Namespaces...) },
		func() error {
			return topology.SetupWithManager(mgr, topology.Options{
				Instances: instances, Secrets: secrets, Nodes: o.Rights.Nodes, OperatorImage: o.OperatorImage, MaxConcurrentReconciles: n,
				Failovers: failovers,
			})
		},
		func() error {
			return services.SetupWithManager(background, services.Options{MaxConcurrentReconciles: n})
		},
		func() error { return lease.SetupWithManager(mgr, lease.Options{MaxConcurrentReconciles: n}) },
		func() error { return fencing.SetupWithManager(mgr, fencing.Options{MaxConcurrentReconciles: n}) },
		func() error {
			return certificates.SetupWithManager(ctx, background, certificates.Options{
				Instances: instances, Changes: instances.CertificateChanges(), Secrets: secrets, MaxConcurrentReconciles: n,
			})
		},
		func() error {
			return credentials.SetupWithManager(ctx, background, credentials.Options{Secrets: secrets, Record: passwords.RecordReader{Live: mgr.GetAPIReader()}, MaxConcurrentReconciles: n})
		},
		func() error { return setupSecrets(ctx, background, n, instances, secrets) },
		func() error {
			return semisync.SetupWithManager(mgr, semisync.Options{Instances: instances, Events: instances.Changes(), MaxConcurrentReconciles: n})
		},
		func() error {
			return settings.SetupWithManager(background, settings.Options{Instances: instances, Changes: instances.Changes(), MaxConcurrentReconciles: n})
		},
		func() error {
			// Not in the background: it records the new primary on the PVCs, and an adoption relies on that.
			return volumes.SetupWithManager(mgr, volumes.Options{Instances: instances, MaxConcurrentReconciles: n})
		},
		func() error {
			return monitoring.SetupWithManager(background, monitoring.Options{Instances: instances, Changes: instances.Changes(), MaxConcurrentReconciles: n})
		},
		func() error {
			return rollout.SetupWithManager(ctx, background, rollout.Options{
				Instances: instances, Definitions: instances.ReadDefinitions, Changes: instances.Changes(), OperatorImage: o.OperatorImage,
				Backups: o.Rights.NoBackups == nil, MaxConcurrentReconciles: n,
			})
		},
		func() error {
			shared := catalog.Shared{Turns: o.FleetWideUpgrades || !o.CatalogLimitPerNamespace, Failures: o.FleetWideUpgrades}
			return catalog.SetupWithManager(background, catalog.Options{Rights: o.Rights, MaxConcurrentUpdates: o.MaxConcurrentCatalogUpdates, Shared: shared})
		},
		func() error {
			return declared.SetupWithManager(ctx, background, declared.Options{
				Instances: instances, Changes: instances.Changes(), Secrets: secrets, Unavailable: o.Rights.NoAccounts, MaxConcurrentReconciles: n,
			})
		},
		func() error { return housekeeping.SetupRelabeling(mgr) },
		func() error { return housekeeping.SetupTeardown(background) },
		func() error { return monitoring.SetupCrashEvents(mgr, instances) },
		func() error { return setupManagers(ctx, background, o, instances) },
		func() error { return setupBackups(ctx, mgr, o, instances, secrets) },
	} {
		if err := setup(); err != nil {
			return err
		}
	}
	if o.Additional != nil {
		o.Additional(mgr)
	}
	return nil
}

// awaitRights adds the checks for what the operator could not use when it started.
func awaitRights(mgr manager.Manager, o Options) error {
	if err := mgr.Add(scope.AwaitNamespaces{Live: mgr.GetAPIReader(), Refused: o.Rights.Refused}); err != nil {
		return fmt.Errorf("adding the check for namespaces that become readable: %w", err)
	}
	if err := mgr.Add(scope.AwaitFeatures{Live: mgr.GetAPIReader(), Rights: o.Rights}); err != nil {
		return fmt.Errorf("adding the check for missing CRDs: %w", err)
	}
	return nil
}

// guard returns mgr with a client that writes only as the leader, and creates nothing in a terminating namespace.
func guard(mgr manager.Manager, o Options, failovers *queue.SurgeTracker) (manager.Manager, error) {
	mgr, err := scope.NamespaceGuard(mgr, failovers)
	if err != nil || o.LeaderLease.Name == "" {
		return mgr, err
	}
	return register.ElectLeader(mgr, o.LeaderLease)
}

func newObserver(mgr manager.Manager) *observer.Observer {
	o := observer.Options{Log: mgr.GetLogger().WithName("observer")}
	gate := register.GateOf(mgr)
	if gate == nil {
		return observer.New(o)
	}
	o.BeforeWrite = gate.Confirm
	instances := observer.New(o)
	gate.YieldWhen(instances.Partitioned)
	return instances
}

func setupManagers(ctx context.Context, mgr manager.Manager, o Options, instances *observer.Observer) error {
	backups := o.Rights.NoBackups == nil
	return managers.SetupWithManager(ctx, mgr, managers.Options{
		FleetWide: o.FleetWideUpgrades,
		Instances: instances, Changes: instances.Changes(), Binary: o.InstanceManager, Backups: backups, Restores: backups && o.Rights.NoRestores == nil,
	})
}

// setupSecrets registers the controllers that send the values of Secrets to the instances.
func setupSecrets(ctx context.Context, mgr manager.Manager, n int, instances *observer.Observer, secrets cache.Cache) error {
	err := passwords.SetupWithManager(ctx, mgr, passwords.Options{
		Instances: instances, Changes: instances.Changes(), Secrets: secrets, MaxConcurrentReconciles: n,
	})
	if err != nil {
		return err
	}
	return sourcesecrets.SetupWithManager(ctx, mgr, sourcesecrets.Options{
		Instances: instances, Changes: instances.Changes(), Secrets: secrets, MaxConcurrentReconciles: n,
	})
}

// setupBackups registers the controllers of backups. Without their CRDs or permissions the others run alone.
func setupBackups(ctx context.Context, mgr manager.Manager, o Options, instances *observer.Observer, secrets cache.Cache) error {
	if o.Rights.NoBackups != nil {
		return backup.SetupUnavailable(mgr, o.Rights)
	}
	n := o.MaxConcurrentReconciles
	err := backup.SetupWithManager(ctx, mgr, backup.Options{Instances: instances, Pauser: instances, OperatorImage: o.OperatorImage, MaxConcurrentReconciles: n})
	if err != nil {
		return err
	}
	if err := schedule.SetupWithManager(ctx, mgr, schedule.Options{MaxConcurrentReconciles: n}); err != nil {
		return err
	}
	err = restore.SetupWithManager(mgr, restore.Options{
		Instances: instances, OperatorImage: o.OperatorImage, Unavailable: o.Rights.NoRestores, MaxConcurrentReconciles: n,
	})
	if err != nil {
		return err
	}
	return archive.SetupWithManager(ctx, mgr, archive.Options{
		Instances: instances, Changes: instances.Changes(), Secrets: secrets, OperatorImage: o.OperatorImage, MaxConcurrentReconciles: n,
	})
}
