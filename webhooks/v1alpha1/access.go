package v1alpha1

import (
	"context"
	"fmt"
	"net/http"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/json"
	authorization "k8s.io/client-go/kubernetes/typed/authorization/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

// The code in access*.go keeps an object's author from borrowing the operator's permissions. uses.go and cluster.go list what
// each kind refers to, and review.go asks the API server whether the author may use it.
//
// Only admission knows the author, so the reconcilers cannot repeat this check.

func newReviewer(mgr manager.Manager) accessReviewer {
	// With a shared rate limit, one tenant's requests could make another's time out.
	config := rest.CopyConfig(mgr.GetConfig())
	config.QPS, config.RateLimiter = -1, nil
	reviews := authorization.NewForConfigOrDie(config) // the manager has built its own clients from this config
	return accessReviewer{
		Objects: newClient(mgr),
		Allowed: func(ctx context.Context, r *authorizationv1.LocalSubjectAccessReview) (bool, error) {
			answer, err := reviews.LocalSubjectAccessReviews(r.Namespace).Create(ctx, r, metav1.CreateOptions{})
			if err != nil {
				return false, fmt.Errorf("%w; try again, or apply the operator's current ClusterRole", err)
			}
			return answer.Status.Allowed, nil
		},
	}
}

// authorized makes a webhook check that the author of a valid object may use what it refers to.
func authorized[T any, P interface {
	*T
	client.Object
}](reviewer accessReviewer, w *admission.Webhook) *admission.Webhook {
	validation := w.Handler
	w.Handler = admission.HandlerFunc(func(ctx context.Context, request admission.Request) admission.Response {
		response := validation.Handle(ctx, request)
		if !response.Allowed || len(request.Object.Raw) == 0 {
			return response
		}
		// This decoder is case-sensitive, as the reconcilers' is.
		after := P(new(T))
		if err := json.Unmarshal(request.Object.Raw, after); err != nil {
			return admission.Errored(http.StatusBadRequest, err)
		}
		after.SetNamespace(request.Namespace)
		var before client.Object
		if stored := P(new(T)); json.Unmarshal(request.OldObject.Raw, stored) == nil {
			before = stored
		}
		verdict, err := reviewer.Review(ctx, request.UserInfo, before, after)
		if err != nil {
			return admission.Errored(http.StatusInternalServerError, err)
		}
		if len(verdict.Refused) > 0 {
			response = admission.Denied(firstErrors(verdict.Refused).ToAggregate().Error())
			response.Result.Details = &metav1.StatusDetails{}
			for _, e := range verdict.Refused {
				response.Result.Details.Causes = append(response.Result.Details.Causes,
					metav1.StatusCause{Type: metav1.CauseTypeForbidden, Field: e.Field, Message: e.Detail})
			}
		}
		return response.WithWarnings(verdict.Warnings...)
	})
	return w
}
