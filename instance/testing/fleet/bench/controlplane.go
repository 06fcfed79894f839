package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/fleet"
)

// controlPlane is etcd and the API server, on loopback.
type controlPlane struct {
	env        *envtest.Environment
	client     client.Client
	kubeconfig string
}

// start runs the control plane, and a Fleet on it until ctx ends.
func (p *controlPlane) start(ctx context.Context, o options) (*fleet.Fleet, error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(os.MkdirAll(o.out, 0o700), clientgoscheme.AddToScheme(scheme), api.AddToScheme(scheme), cmv1.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	logs, err := os.Create(filepath.Join(o.out, "fleet.log"))
	if err != nil {
		return nil, err
	}
	ctrl.SetLogger(logr.FromSlogHandler(slog.NewTextHandler(logs, nil)))
	p.env = &envtest.Environment{
		BinaryAssetsDirectory: o.programs, UseExistingCluster: new(false), ErrorIfCRDPathMissing: true,
		ControlPlaneStartTimeout: time.Minute, ControlPlaneStopTimeout: time.Minute, CRDInstallOptions: envtest.CRDInstallOptions{MaxTime: time.Minute},
		CRDDirectoryPaths: []string{
			"config/crd/bases", filepath.Join(o.certManager, "cert-manager.io_certificates.yaml"), filepath.Join(o.certManager, "cert-manager.io_issuers.yaml"),
		},
	}
	// The default range has addresses for 40 Clusters. Nothing connects to a Service.
	p.env.ControlPlane.GetAPIServer().Configure().Set("service-cluster-ip-range", "10.96.0.0/16").Disable("disable-admission-plugins")
	kubernetes, err := p.env.Start()
	if err != nil {
		return nil, fmt.Errorf("starting the API server: %w", err)
	}
	mgr, err := ctrl.NewManager(kubernetes, ctrl.Options{
		Scheme: scheme, Metrics: server.Options{BindAddress: "0"}, Controller: config.Controller{MaxConcurrentReconciles: 4},
		Cache: cache.Options{DefaultTransform: cache.TransformStripManagedFields()},
	})
	if err != nil {
		return nil, err
	}
	p.client, p.kubeconfig = mgr.GetClient(), filepath.Join(o.out, "kubeconfig")
	f, err := fleet.New(ctx, mgr)
	go func() {
		if err := mgr.Start(ctx); err != nil {
			log.Print("the simulated controllers have stopped: ", err)
		}
	}()
	return f, errors.Join(err, os.WriteFile(p.kubeconfig, p.env.KubeConfig, 0o600),
		p.client.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: fleet.Namespace}}))
}

func (p *controlPlane) stop() error {
	if p.env == nil || p.env.Config == nil {
		return nil
	}
	return p.env.Stop()
}
