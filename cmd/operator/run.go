package main

import (
	"context"
	"fmt"
	"os"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	"cnmsql.co/operator/cmd"
	"cnmsql.co/operator/cmd/internal/program"
	"cnmsql.co/operator/controllers"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/webhooks/v1alpha1"
)

// leaderElectionID is the name of the Lease for the operators' leader election.
const leaderElectionID = "operator.cnmsql.co"

// Rate and burst limits for requests to the API server. It has its own fairness; these only stop a runaway loop.
const (
	requestRate  = 200
	requestBurst = 400
)

// healthCheckEnv makes a connection to the API server count as dead if it is idle for 2 s and then answers no ping within 5 s.
// client-go reads these timeouts only from the environment. With its defaults, every reconcile and every watch would
// hang for 45 s.
var healthCheckEnv = map[string]string{"HTTP2_READ_IDLE_TIMEOUT_SECONDS": "2", "HTTP2_PING_TIMEOUT_SECONDS": "5"}

// enableHealthChecks applies those timeouts to all later connections, unless the user has set the variables.
func enableHealthChecks() error {
	for name, seconds := range healthCheckEnv {
		if os.Getenv(name) != "" {
			continue
		}
		if err := os.Setenv(name, seconds); err != nil {
			return fmt.Errorf("setting %s: %w", name, err)
		}
	}
	return nil
}

// run runs the operator until ctx ends.
func run(ctx context.Context, c config) error {
	if err := enableHealthChecks(); err != nil {
		return err
	}
	log := program.Logger(c.logLevel, os.Stdout)
	ctrl.SetLogger(log)
	kubernetes, err := ctrl.GetConfig()
	if err != nil {
		return fmt.Errorf("finding the API server: %w", err)
	}
	kubernetes.QPS, kubernetes.Burst = requestRate, requestBurst
	scheme, err := controllers.Scheme()
	if err != nil {
		return err
	}
	cmd.AddToScheme(scheme)
	live, err := client.New(kubernetes, client.Options{Scheme: scheme})
	if err != nil {
		return fmt.Errorf("connecting to the API server: %w", err)
	}
	if c.operatorImage, err = followPod(ctx, live, c); err != nil {
		return err
	}
	rights, err := scope.RightsIn(ctx, live, c.namespaces...)
	if err != nil {
		return err
	}
	if rights.Why != nil {
		log.Error(rights.Why, "skipping namespaces that the operator may not read")
	}
	if !rights.Nodes {
		log.Info("the operator may not read nodes, so cordoning a node does not start a switchover")
	}
	watched, err := scope.CacheFor(rights)
	if err != nil {
		return err
	}
	mgr, err := newManager(c, kubernetes, scheme, watched)
	if err != nil {
		return err
	}
	if err := setup(ctx, mgr, c, controllers.Options{
		Rights: rights, OperatorImage: c.operatorImage, InstanceManager: "/instance",
		MaxConcurrentReconciles: c.concurrency, MaxConcurrentCatalogUpdates: c.catalogUpdates,
		CatalogLimitPerNamespace: !c.catalogUpdatesSet, FleetWideUpgrades: c.fleetWideUpgrades,
	}); err != nil {
		return err
	}
	log.Info("starting", "version", program.Version(), "operatorImage", c.operatorImage, "namespaces", rights.Namespaces)
	if err := mgr.Start(ctx); err != nil {
		return fmt.Errorf("running the controllers: %w", err)
	}
	return nil
}

func newManager(c config, kubernetes *rest.Config, scheme *runtime.Scheme, watched cache.Options) (manager.Manager, error) {
	options := ctrl.Options{
		Scheme:                 scheme,
		Cache:                  watched,
		Metrics:                server.Options{BindAddress: c.metricsAddress, SecureServing: c.metricsCertDir != "", CertDir: c.metricsCertDir},
		HealthProbeBindAddress: c.probeAddress,
		PprofBindAddress:       c.pprofAddress,
	}
	if c.webhookCertDir != "" {
		var err error
		options.WebhookServer, err = newWebhookServer(webhook.Options{Port: c.webhookPort, CertDir: c.webhookCertDir}, c.webhookClientCA)
		if err != nil {
			return nil, err
		}
	}
	mgr, err := ctrl.NewManager(kubernetes, options)
	if err != nil {
		return nil, fmt.Errorf("creating the manager: %w", err)
	}
	return mgr, nil
}

// setup registers the controllers, the webhooks and the probes.
func setup(ctx context.Context, mgr manager.Manager, c config, o controllers.Options) error {
	if c.leaderElect {
		o.LeaderLease = types.NamespacedName{Namespace: c.leaderElectionNamespace, Name: leaderElectionID}
	}
	o.Additional = func(guarded manager.Manager) { cmd.Setup(guarded, c.webhookCertDir != "") }
	if err := controllers.SetupWithManager(ctx, mgr, o); err != nil {
		return err
	}
	if c.webhookCertDir != "" {
		v1alpha1.SetupWithManager(mgr)
		v1alpha1.SetupProxyInjection(mgr, o.OperatorImage)
		// Keep the operator out of the webhook Service until it can serve requests.
		if err := mgr.AddReadyzCheck("webhook", mgr.GetWebhookServer().StartedChecker()); err != nil {
			return fmt.Errorf("adding /readyz: %w", err)
		}
	}
	if err := mgr.AddHealthzCheck("ping", healthz.Ping); err != nil {
		return fmt.Errorf("adding /healthz: %w", err)
	}
	if err := mgr.AddReadyzCheck("ping", healthz.Ping); err != nil {
		return fmt.Errorf("adding /readyz: %w", err)
	}
	return nil
}
