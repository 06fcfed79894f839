package cmd

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/requests"
)

func TestAnEditThatGitWillUndoNamesTheLine(t *testing.T) {
	for manager, applies := range map[string]bool{"argocd-controller": true, "kubectl-create": false} {
		w, c := newWorld(t), storedCluster()
		w.client = fake.NewClientBuilder().WithScheme(w.client.Scheme()).WithReturnManagedFields().Build()
		c.Annotations = map[string]string{api.AnnotationHibernation: "on"}
		if err := w.client.Create(t.Context(), c, client.FieldOwner(manager)); err != nil {
			t.Fatal(err)
		}
		for _, tc := range []struct{ command, line string }{
			{"hibernate off c1", "remove the annotation " + api.AnnotationHibernation},
			{"resize 2Gi", `spec.storage.size: "2Gi"`},
			{"resize 3Gi", `spec.storage.size: "3Gi"`},
			{"maintenance set", ""},
		} {
			out, err := w.call(strings.Fields(tc.command)...)
			warned := strings.Contains(out, manager) && strings.Contains(out, tc.line)
			if want := applies && tc.line != ""; err != nil || warned != want {
				t.Errorf("%s under %s: got %q (%v), want a warning: %t", tc.command, manager, out, err, want)
			}
		}
	}
}

func TestResizeRecordsTheEarlierSizeWithoutTheWebhook(t *testing.T) {
	w := newWorld(t, storedCluster())
	w.expect("resize 2Gi", 0, "requested")
	c := w.get("c1")
	c.Spec.Storage.Size = resource.MustParse("1Gi")
	if got := requests.DataVolume.Undone(c); got != 2<<30 {
		t.Errorf("with the earlier size and the annotations %v: the undone size is %d, want 2Gi", c.Annotations, got)
	}
}
