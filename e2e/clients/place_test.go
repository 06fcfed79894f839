package main

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/e2e/framework"
)

func TestLostNodeHasNeitherDNSNorTheLeader(t *testing.T) {
	pod := func(namespace, name, node string) corev1.Pod {
		return corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Spec: corev1.PodSpec{NodeName: node}}
	}
	pods := []corev1.Pod{
		pod("kube-system", "coredns", "n1"),
		pod(framework.OperatorNamespace, "a", "n2"), pod(framework.OperatorNamespace, "b", "n3"),
		pod(cluster.Namespace, "c-1", "n1"), pod(cluster.Namespace, "c-2", "n2"), pod(cluster.Namespace, "c-3", "n3"),
	}
	for leader, want := range map[string]placement{
		"a": {primary: "c-3", lost: "n3", survivor: "n2"},
		"b": {primary: "c-2", lost: "n2", survivor: "n1"},
	} {
		if got, err := choose(pods, leader, []string{"c-2", "c-1", "c-2", "c-3"}); err != nil || got != want {
			t.Errorf("with leader %s: got %+v, %v; want %+v", leader, got, err, want)
		}
	}
	if got, err := choose(pods, "a", []string{"c-1", "c-2"}); err == nil {
		t.Errorf("chose %+v, although no node is free", got)
	}
}
