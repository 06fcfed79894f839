package admission

import (
	"testing"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
)

// The scale subresource calls no webhook, so the schema has to name the remedy.
func refusedScalingNamesTheRemedy(t *testing.T, s *apitest.Server) {
	u := newUser(t, s)
	created, c := u.cluster(`{instances: 3, minSyncReplicas: 1, maxSyncReplicas: 2, mysql: {semiSync: {enabled: true}}}`), &api.Cluster{}
	must(t, u.Create(t.Context(), created))
	must(t, u.Get(t.Context(), client.ObjectKeyFromObject(created), c))
	for replicas, remedy := range map[int32]string{0: "kubectl cnmsql hibernate on", 1: "disable mysql.semiSync", 2: "lower it first"} {
		t.Run(remedy, func(t *testing.T) {
			body := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: replicas}}
			refusal{Says: []string{remedy}}.check(t, u.SubResource("scale").Update(t.Context(), c, client.WithSubResourceBody(body)))
		})
	}
}
