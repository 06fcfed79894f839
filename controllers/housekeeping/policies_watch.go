package housekeeping

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"cnmsql.co/operator/controllers/runtime/register"
)

// How often the policies are checked. They change only with an installation, but while some are missing the user may be
// installing them.
const (
	period = 5 * time.Minute
	soon   = 30 * time.Second
)

// checkTimeout bounds the requests of one check.
const checkTimeout = 10 * time.Second

var absent = prometheus.NewGaugeVec(prometheus.GaugeOpts{
	Name: "cnmsql_identity_policy_missing", Help: "1 while an admission policy that restricts what instances may write " +
		"is not in force; absent while unknown.",
}, []string{"policy"})

func init() { metrics.Registry.MustRegister(absent) }

// SetupPolicies checks the policies while mgr is the leader. namespaces are those that the operator watches; none
// means all.
func SetupPolicies(mgr manager.Manager, namespaces ...string) error {
	w := &watch{live: mgr.GetAPIReader(), namespaces: namespaces, log: mgr.GetLogger().WithName("policies")}
	run := manager.RunnableFunc(w.run)
	if gate := register.GateOf(mgr); gate != nil {
		gate.OnResign(absent.Reset)
		run = func(ctx context.Context) error {
			gate.EachTerm(ctx, func(term context.Context) { _ = w.run(term) }) // it always returns nil
			return nil
		}
	}
	if err := mgr.Add(run); err != nil {
		return fmt.Errorf("adding the admission policy check: %w", err)
	}
	return nil
}

// watch remembers its last result, so that it logs only changes.
type watch struct {
	live       client.Reader
	namespaces []string
	log        logr.Logger

	logged  bool
	missing []string
	problem string
}

func (w *watch) run(ctx context.Context) error {
	for {
		missing, err := w.check(ctx)
		if ctx.Err() == nil {
			w.report(missing, err)
		}
		pause := period
		if len(missing) > 0 {
			pause = soon
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
}

// check returns the missing policies. On an API server without the policy API, all are missing.
func (w *watch) check(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var policies admissionv1.ValidatingAdmissionPolicyList
	var bindings admissionv1.ValidatingAdmissionPolicyBindingList
	for _, list := range []client.ObjectList{&policies, &bindings} {
		err := w.live.List(ctx, list, client.HasLabels{LabelPolicy})
		if apierrors.IsNotFound(err) || meta.IsNoMatchError(err) {
			return RequiredPolicies(), nil
		}
		if err != nil {
			return nil, err
		}
	}
	return missing(policies.Items, bindings.Items, w.namespaces), nil
}

func (w *watch) report(missing []string, err error) {
	absent.Reset()
	if err != nil {
		if w.problem != err.Error() {
			w.log.Info("cannot check whether the admission policies that restrict instances are in force", "error", err.Error())
		}
		w.problem, w.logged = err.Error(), false
		return
	}
	for _, name := range RequiredPolicies() {
		absent.WithLabelValues(name).Set(0)
	}
	for _, name := range missing {
		absent.WithLabelValues(name).Set(1)
	}
	switch changed := !w.logged || !slices.Equal(missing, w.missing); {
	case changed && len(missing) > 0:
		w.log.Info("the admission policies that restrict instances are not in force, so a compromised instance could "+
			"promote itself; install config/admission (Kubernetes 1.33 or later)",
			"missing", missing, "namespaces", w.namespaces)
	case changed && (len(w.missing) > 0 || w.problem != ""):
		w.log.Info("the admission policies that restrict instances are in force")
	}
	w.logged, w.missing, w.problem = true, missing, ""
}
