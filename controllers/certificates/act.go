package certificates

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// act applies the cert-manager resources and reports their current state.
func (r *Reconciler) act(ctx context.Context, c *api.Cluster) (ctrl.Result, error) {
	wanted := objects.Certificates(c, objects.Instances(c))
	ca, err := r.secret(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.CASecretName()})
	if err != nil {
		return ctrl.Result{}, err
	}
	result := apply.All(ctx, r.Client, Manager, c, objects.Issuers(c))
	if ca != nil && apply.GeneratedForAnotherCluster(c, ca) {
		// cert-manager would add the CA's key to that account's Secret. No account's has the name of another certificate.
		result.Foreign = append(result.Foreign, &apply.ForeignError{Kind: "Secret", Name: ca.Name})
	}
	if len(result.Foreign) == 0 {
		// Request no certificate from a foreign Issuer of the same name.
		result = result.And(apply.All(ctx, r.Client, Manager, c, wanted))
	}
	if result.Written > 0 {
		ctrl.LoggerFrom(ctx).Info("applied cert-manager resources", "changed", result.Written)
	}
	f, err := r.observe(ctx, c, wanted)
	if err != nil {
		return ctrl.Result{}, errors.Join(result.Err, err)
	}
	trust := f.trust()
	if len(trust.control) > 0 {
		result = result.And(apply.All(ctx, r.Client, Manager, c, []*corev1.Secret{objects.Trust(c, trust.control, trust.servers, trust.clients)}))
	}
	late := f.outdated(trust)
	var issueErr error
	if len(result.Foreign) == 0 && result.Err == nil && len(c.Status.InstanceNames) > 0 {
		issueErr = r.issue(ctx, late)
	}
	keepErr := errors.Join(r.refreshMounts(ctx, c, f.behind(trust)), r.collectGarbage(ctx, c, wanted))
	err = r.writeStatus(ctx, c, f.expirations(), f.condition(result, trust, late))
	if err := errors.Join(result.Err, issueErr, keepErr, err); err != nil {
		return ctrl.Result{}, err
	}
	if len(result.Foreign) > 0 {
		return ctrl.Result{RequeueAfter: scope.RecheckForeign}, nil
	}
	return ctrl.Result{RequeueAfter: f.requeueAfter(late)}, nil
}

// retryIssue is the delay before a failed reissue is requested again. It equals cert-manager's own backoff.
const retryIssue = time.Hour

// mayIssue is the earliest time at which a certificate's reissue may be requested.
func mayIssue(c *cmv1.Certificate) time.Time {
	if c.Status.LastFailureTime == nil {
		return time.Time{}
	}
	return c.Status.LastFailureTime.Add(retryIssue)
}

// issue asks cert-manager to reissue certificates early, in the same way as cmctl.
func (r *Reconciler) issue(ctx context.Context, list []reissue) error {
	var failed error
	for _, l := range list {
		c := l.cert
		if len(l.unaware) > 0 || issuing(c) || l.at.After(r.Now()) {
			continue
		}
		next := c.DeepCopy()
		next.Status.Conditions = slices.DeleteFunc(next.Status.Conditions, func(k cmv1.CertificateCondition) bool { return k.Type == cmv1.CertificateConditionIssuing })
		now := metav1.NewTime(r.Now())
		next.Status.Conditions = append(next.Status.Conditions, cmv1.CertificateCondition{
			Type: cmv1.CertificateConditionIssuing, Status: cmmeta.ConditionTrue, LastTransitionTime: &now, ObservedGeneration: c.Generation,
			Reason: "AuthorityReplaced", Message: "the certificate was signed by a previous CA",
		})
		err := r.Client.Status().Patch(ctx, next, client.MergeFromWithOptions(c, client.MergeFromWithOptimisticLock{}), client.FieldOwner(Manager))
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("requesting reissue of Certificate %s: %w", c.Name, err))
			continue
		}
		ctrl.LoggerFrom(ctx).Info("requested reissue of a certificate because its CA was replaced", "certificate", c.Name)
	}
	return failed
}

// issuing reports whether cert-manager is issuing a certificate.
func issuing(c *cmv1.Certificate) bool {
	return slices.ContainsFunc(c.Status.Conditions, func(k cmv1.CertificateCondition) bool {
		return k.Type == cmv1.CertificateConditionIssuing && k.Status == cmmeta.ConditionTrue
	})
}

// collectGarbage sets the owners of the issued Secrets, so that none outlives its use. Then it deletes the Certificates of
// removed instances, and those that are no longer wanted and that no Pod mounts. The order matters: nothing adopts the
// Secret of a Certificate that is gone.
func (r *Reconciler) collectGarbage(ctx context.Context, c *api.Cluster, wanted []*cmv1.Certificate) error {
	if err := r.adopt(ctx, c); err != nil {
		return err
	}
	needed, err := r.mounted(ctx, c)
	if err != nil {
		return err
	}
	for _, cert := range wanted {
		needed = append(needed, cert.Name)
	}
	return errors.Join(
		apply.SweepRemoved(ctx, r.Client, r.Live, c, &cmv1.CertificateList{}),
		apply.SweepNeedless(ctx, r.Client, c, &cmv1.CertificateList{}, needed),
	)
}

// mounted returns the Secrets that the Cluster's Pods mount.
func (r *Reconciler) mounted(ctx context.Context, c *api.Cluster) ([]string, error) {
	pods := &corev1.PodList{}
	if err := r.Client.List(ctx, pods, client.InNamespace(c.Namespace), client.MatchingLabels{api.LabelCluster: c.Name}); err != nil {
		return nil, fmt.Errorf("listing Pods: %w", err)
	}
	var names []string
	for i := range pods.Items {
		for _, v := range pods.Items[i].Spec.Volumes {
			if v.Secret != nil {
				names = append(names, v.Secret.SecretName)
			}
		}
	}
	return names, nil
}

func needsUserAction(reason string) bool {
	return slices.Contains([]string{
		api.ReasonCertManagerMissing, api.ReasonCertificateExpiring, api.ReasonCertificateSecretMissing, api.ReasonCertificateUnusable,
	}, reason)
}

// writeStatus writes the status, and emits an event if the user has to act.
func (r *Reconciler) writeStatus(ctx context.Context, c *api.Cluster, certificates *api.CertificatesStatus, now metav1.Condition) error {
	status.Warn(ctx, r.Events, c, now)
	if needsUserAction(now.Reason) && status.Changed(c, now) {
		r.Events.Eventf(c, nil, corev1.EventTypeWarning, now.Reason, "Check", "%s", status.Note(now.Message))
	}
	_, err := status.Apply(ctx, r.Client, Manager, c, status.Owns{Certificates: true},
		status.Fields{Conditions: []metav1.Condition{now}, Certificates: certificates})
	return err
}
