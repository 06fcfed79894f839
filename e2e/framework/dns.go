package framework

import (
	"context"
	"fmt"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ScaleDNS sets the number of the lab's DNS servers, and waits until that many exist and are Ready. A new lab has one.
func (e *Environment) ScaleDNS(ctx context.Context, replicas int) error {
	if _, err := e.Kubectl(ctx, "-n", "kube-system", "scale", "deployment/coredns", "--replicas="+strconv.Itoa(replicas)); err != nil {
		return err
	}
	return Await(ctx, "the DNS servers", 2*time.Minute, func(ctx context.Context) (bool, string, error) {
		pods := &corev1.PodList{}
		err := e.Client.List(ctx, pods, client.InNamespace("kube-system"), client.MatchingLabels{"k8s-app": "kube-dns"})
		ready := 0
		for n := range pods.Items {
			if PodReady(&pods.Items[n]) {
				ready++
			}
		}
		return ready == replicas && len(pods.Items) == replicas, fmt.Sprintf("%d of %d are Ready", ready, len(pods.Items)), err
	})
}
