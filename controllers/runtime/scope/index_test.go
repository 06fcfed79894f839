package scope

import (
	"context"
	"reflect"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	api "cnmsql.co/operator/api/v1alpha1"
)

// countingIndexer counts the objects that its indexes are asked about.
type countingIndexer struct {
	client client.Client
	calls  int
}

func (i *countingIndexer) IndexField(_ context.Context, kind client.Object, name string, values client.IndexerFunc) error {
	return fake.AddIndex(i.client, kind, name, func(o client.Object) []string {
		i.calls++
		return values(o)
	})
}

func TestOnlyTheObjectsOfOneClusterAreListedFromTheIndex(t *testing.T) {
	g := NewWithT(t)
	pod := func(name, cluster, role string) client.Object {
		return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{api.LabelCluster: cluster, api.LabelRole: role}}}
	}
	objects := fake.NewClientBuilder().WithObjects(pod("a-1", "a", api.RolePrimary), pod("a-2", "a", ""), pod("b-1", "b", api.RolePrimary)).Build()
	indexer := &countingIndexer{client: objects}
	c := &indexedClient{Client: objects, indexer: indexer, indexed: map[reflect.Type]bool{}}
	for _, tc := range []struct {
		selector client.MatchingLabels
		pods     int
		indexed  bool
	}{
		{client.MatchingLabels{api.LabelCluster: "a"}, 2, true},
		{client.MatchingLabels{api.LabelCluster: "a", api.LabelRole: api.RolePrimary}, 1, true},
		{client.MatchingLabels{api.LabelRole: api.RolePrimary}, 2, false},
	} {
		pods := &corev1.PodList{}
		indexer.calls = 0
		g.Expect(c.List(t.Context(), pods, tc.selector)).To(Succeed())
		g.Expect(pods.Items).To(HaveLen(tc.pods), "%v", tc.selector)
		g.Expect(indexer.calls > 0).To(Equal(tc.indexed), "%v", tc.selector)
	}
}
