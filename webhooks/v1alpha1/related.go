package v1alpha1

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/text/shortlist"
)

// relatedTimeout keeps the lookups for warnings well within the webhook's timeout, after which a request fails.
const relatedTimeout = time.Second

// warnOfRelated adds the warnings that depend on other objects or on defaulting to an admitted Cluster. A failed lookup gives none.
func warnOfRelated(objects client.Reader, w *admission.Webhook) *admission.Webhook {
	validation := w.Handler
	w.Handler = admission.HandlerFunc(func(ctx context.Context, request admission.Request) admission.Response {
		response := validation.Handle(ctx, request)
		if !response.Allowed || objects == nil {
			return response
		}
		c := decode(request.Object.Raw)
		if c == nil || c.DeletionTimestamp != nil {
			return response
		}
		c.Namespace = request.Namespace
		response = response.WithWarnings(missingDefaults(c)...)
		ctx, cancel := context.WithTimeout(ctx, relatedTimeout)
		defer cancel()
		if len(request.OldObject.Raw) == 0 {
			response = response.WithWarnings(earlierVolumes(ctx, objects, c)...)
		}
		return response
	})
	return w
}

// earlierVolumes leaves out the PVCs that have an owner, since they are deleted with it.
func earlierVolumes(ctx context.Context, objects client.Reader, c *api.Cluster) []string {
	claims := &corev1.PersistentVolumeClaimList{}
	if objects.List(ctx, claims, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector())) != nil {
		return nil
	}
	var names []string
	for n := range claims.Items {
		claim := &claims.Items[n]
		if _, holdsData := c.InstanceOrdinal(claim.Name); holdsData && claim.DeletionTimestamp == nil && metav1.GetControllerOfNoCopy(claim) == nil {
			names = append(names, claim.Name)
		}
	}
	// Admission runs before the API server notices that the name is taken. The PVCs are then in use.
	if len(names) == 0 || !apierrors.IsNotFound(objects.Get(ctx, client.ObjectKeyFromObject(c), &api.Cluster{})) {
		return nil
	}
	found := fmt.Sprintf("PVCs of an earlier Cluster of this name exist (%s)", shortlist.First(3, names))
	if !c.RetainsVolumes() {
		return []string{"spec.volumeRetention: " + found + ", so this one will not start. Set it to retain to adopt their data, or use another name"}
	}
	return []string{"metadata.name: " + found + ". This one adopts their data, or is Blocked if its spec does not match them. " +
		"To start without that data, use another name, or delete the Cluster and its PVCs first"}
}
