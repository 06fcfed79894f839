package preflight

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Checker runs the checks.
type Checker struct {
	// Client makes the dry runs, and Live reads from the API server.
	Client client.Writer
	Live   client.Reader
	// Manager is the field manager of the dry runs.
	Manager string
}

// Replacement is the objects of one instance. All of Present are deleted, then all of Next are created.
type Replacement struct{ Present, Next []client.Object }

// Refusal is why a replacement would fail.
type Refusal struct {
	// Reason is a condition reason. Message has the cause and the remedy.
	Reason, Message string
	// Denied is the API server's answer, if it rejected the dry run of Object.
	Denied error
	Object client.Object
	// Unscheduled is set if no node fits the Pod. It is that Pod, with the node affinity of its volumes.
	Unscheduled *corev1.Pod
}

// Admitted checks that the API server would accept the replacements, one after another. It returns nil if so.
func (k Checker) Admitted(ctx context.Context, namespace string, replacements ...Replacement) (*Refusal, error) {
	list := &corev1.ResourceQuotaList{}
	if err := k.Live.List(ctx, list, client.InNamespace(namespace)); err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("listing ResourceQuotas: %w", err)
	}
	quotas := newLedger(list.Items)
	for _, r := range replacements {
		for _, o := range r.Next {
			// The dry run has the name of the present object, so AlreadyExists means that admission has passed.
			switch _, err := k.dryRun(ctx, o); {
			case err == nil || apierrors.IsAlreadyExists(err):
			case !Rejected(err):
				return nil, fmt.Errorf("dry run of %s: %w", describe(o), err)
			case strings.Contains(err.Error(), "does not support dry run"):
				// The API server has no code for this case or the next.
			case strings.Contains(err.Error(), "exceeded quota"):
				// The present object still counts, so the ledger decides.
				quotas.learn(o, err.Error())
			default:
				return &Refusal{Reason: api.ReasonPodRefused, Message: err.Error(), Denied: err, Object: o}, nil
			}
		}
	}
	for _, r := range replacements {
		if why := quotas.replace(r); why != "" {
			return &Refusal{Reason: api.ReasonPodRefused, Message: why}, nil
		}
	}
	return nil, nil
}

// dryRun returns the object as admission has changed it.
func (k Checker) dryRun(ctx context.Context, o client.Object) (client.Object, error) {
	admitted, _ := o.DeepCopyObject().(client.Object)
	return admitted, k.Client.Create(ctx, admitted, client.DryRunAll, client.FieldOwner(k.Manager))
}

// Rejected reports whether validation or admission denied an object. An unreachable webhook is an internal error.
func Rejected(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsInternalError(err)
}

// annotationProvisioner marks a PVC whose volume was provisioned dynamically.
const annotationProvisioner = "volume.kubernetes.io/storage-provisioner"

// Provisioned checks that the storage class of a new PVC exists, if the present one needed a class. It returns nil if so.
func (k Checker) Provisioned(ctx context.Context, present, next *corev1.PersistentVolumeClaim) (*Refusal, error) {
	if present.Annotations[annotationProvisioner] == "" {
		return nil, nil
	}
	classes := &storagev1.StorageClassList{}
	if err := k.Live.List(ctx, classes); err != nil {
		return nil, unlessForbidden("listing StorageClasses", err)
	}
	name := next.Spec.StorageClassName
	for i := range classes.Items {
		if class := &classes.Items[i]; name != nil && class.Name == *name || name == nil && isDefault(class) {
			return nil, nil
		}
	}
	why := "there is no default storage class: mark one as the default"
	if name != nil {
		why = fmt.Sprintf("the storage class %s does not exist: create it", *name)
	}
	return &Refusal{Reason: api.ReasonVolumeNotBound, Message: fmt.Sprintf("the new PVC %s would get no volume, because %s", next.Name, why)}, nil
}

func isDefault(class *storagev1.StorageClass) bool {
	return class.Annotations["storageclass.kubernetes.io/is-default-class"] == "true" ||
		class.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true"
}

func unlessForbidden(doing string, err error) error {
	if err == nil || apierrors.IsForbidden(err) {
		return nil
	}
	return fmt.Errorf("%s: %w", doing, err)
}

func describe(o client.Object) string {
	if _, ok := o.(*corev1.Pod); ok {
		return "Pod " + o.GetName()
	}
	return "PVC " + o.GetName()
}
