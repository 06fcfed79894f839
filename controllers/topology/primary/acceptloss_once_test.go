package primary_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestAnAcceptedLossDoesNotApplyToALaterFailure(t *testing.T) {
	later := Torn()
	later.Cluster.Status.FollowedRequests = Torn().AcceptLoss("c1-2", "3:1").Decide().Status.FollowedRequests
	d := later.AcceptLoss("c1-2", "3:1").Decide()
	Want(t, d, HasEvent(api.EventAcceptLossRefused, "c1-2@2="), HasNoEvent(api.EventLossAccepted))
	WantTarget(t, later.AcceptLoss("c1-2@2", "3:1").Decide(), "c1-2")
	WantTarget(t, later.AcceptLoss("c1-2", "3:1-2").Decide(), "c1-2")
}

func TestACommandAcceptsTheSameLossAgain(t *testing.T) {
	w := Torn().AcceptLoss("c1-2", "3:1")
	w.Cluster.Status.FollowedRequests = w.Decide().Status.FollowedRequests
	Want(t, w.SetBy(api.AnnotationAcceptLoss, "argocd-controller").Decide(), HasNoEvent(api.EventLossAccepted))
	Want(t, w.SetBy(api.AnnotationReinit, "cnmsql-plugin").Decide(), HasNoEvent(api.EventLossAccepted))
	d := w.SetBy(api.AnnotationAcceptLoss, "cnmsql-plugin").Decide()
	WantTarget(t, d, "c1-2")

	// The operator restarts before it has removed the annotation.
	w.Cluster.Status = d.Status
	Want(t, w.Decide(), HasNoEvent(api.EventLossAccepted), HasNoEvent(api.EventAcceptLossRefused))
}
