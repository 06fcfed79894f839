package fencing

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestTheAliasOnAPodIsMovedToTheCluster(t *testing.T) {
	c := aCluster("")
	pod := aPod("c1-2", "", c)
	pod.Annotations = map[string]string{alias: "true"}
	b := newBench(t, c, pod)
	b.reconcile(t)
	if got := b.cluster(t).Annotations[api.AnnotationFencing]; got != "c1-2" {
		t.Errorf("annotation %q", got)
	}
	now := &corev1.Pod{}
	if err := b.Live.Get(t.Context(), client.ObjectKeyFromObject(pod), now); err != nil || len(now.Annotations) != 0 {
		t.Errorf("annotations of the Pod %v, %v", now.Annotations, err)
	}
}
