package labtest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// primaries tracks the Pods with the primary's label. It is fed by a watch that sees every change of every Pod in
// order.
var primaries struct {
	sync.Mutex
	byCluster map[string][]string
	broken    []string
	// known holds the Pods that were seen, and wereReady those that were ever Ready. early holds those that were
	// created before another Pod of their Cluster had ever been Ready.
	known     map[types.UID]*corev1.Pod
	wereReady map[types.UID]bool
	early     map[string]string
	// whenStopped maps a deleted Pod to the Pod of its Cluster that had the primary's label when the deletion began.
	whenStopped map[types.UID]string
}

// Early returns the Pod of a Cluster that was created too soon, or "".
func Early(cluster string) string {
	primaries.Lock()
	defer primaries.Unlock()
	return primaries.early[cluster]
}

// Made returns the names of all Pods that a Cluster ever had. A recreated Pod appears twice.
func Made(cluster string) (names []string) {
	primaries.Lock()
	defer primaries.Unlock()
	for _, pod := range primaries.known {
		if pod.Labels[api.LabelCluster] == cluster {
			names = append(names, pod.Name)
		}
	}
	slices.Sort(names)
	return names
}

// PrimaryWhenStopped returns the Pod that had the primary's label when the deletion of a Pod of the same Cluster began.
func PrimaryWhenStopped(uid types.UID) string {
	primaries.Lock()
	defer primaries.Unlock()
	return primaries.whenStopped[uid]
}

// anyPodWasReady reports whether a Pod in the suite's namespace was ever Ready.
func anyPodWasReady() bool {
	primaries.Lock()
	defer primaries.Unlock()
	return slices.Contains(slices.Collect(maps.Values(primaries.wereReady)), true)
}

// violations returns the violations since the last call.
func violations() []string {
	primaries.Lock()
	defer primaries.Unlock()
	out := primaries.broken
	primaries.broken = nil
	return out
}

// watchPrimaries looks at every change of a Pod until the process ends.
func watchPrimaries(e *framework.Environment) error {
	ctx := context.Background()
	w, err := e.Client.Watch(ctx, &corev1.PodList{}, client.InNamespace(Namespace))
	if err != nil {
		return fmt.Errorf("watching Pods: %w", err)
	}
	primaries.byCluster, primaries.early = map[string][]string{}, map[string]string{}
	primaries.known, primaries.wereReady = map[types.UID]*corev1.Pod{}, map[types.UID]bool{}
	primaries.whenStopped = map[types.UID]string{}
	go func() {
		for {
			for event := range w.ResultChan() {
				if pod, ok := event.Object.(*corev1.Pod); ok {
					seen(pod, event.Type == watch.Deleted)
				}
			}
			// The API server closes watches periodically. A new watch starts with the existing Pods.
			for w, err = e.Client.Watch(ctx, &corev1.PodList{}, client.InNamespace(Namespace)); err != nil; {
				w, err = e.Client.Watch(ctx, &corev1.PodList{}, client.InNamespace(Namespace))
			}
		}
	}()
	return nil
}

func seen(pod *corev1.Pod, gone bool) {
	primaries.Lock()
	defer primaries.Unlock()
	cluster := pod.Labels[api.LabelCluster]
	if _, known := primaries.known[pod.UID]; !known {
		primaries.known[pod.UID] = pod
		for uid, other := range primaries.known {
			if other.Name != pod.Name && other.Labels[api.LabelCluster] == cluster && !primaries.wereReady[uid] {
				primaries.early[cluster] = pod.Name + " was made before " + other.Name + " had ever been Ready"
			}
		}
	}
	primaries.wereReady[pod.UID] = primaries.wereReady[pod.UID] || framework.PodReady(pod)
	list := slices.DeleteFunc(primaries.byCluster[cluster], func(name string) bool { return name == pod.Name })
	if !gone && pod.Labels[api.LabelRole] == api.RolePrimary {
		list = append(list, pod.Name)
	}
	primaries.byCluster[cluster] = list
	if _, known := primaries.whenStopped[pod.UID]; !known && pod.DeletionTimestamp != nil {
		primaries.whenStopped[pod.UID] = strings.Join(list, " and ")
	}
	if len(list) > 1 {
		primaries.broken = append(primaries.broken, cluster+": "+strings.Join(list, " and "))
	}
}
