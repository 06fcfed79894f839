package archive

import (
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/preflight"
)

// annotationArchitecture records on a store's Deployment which CPU architecture it prefers.
const annotationArchitecture = "mysql.cnmsql.co/architecture"

// followArchitecture makes a server prefer the primary's architecture, because the Jobs that clone run on its node. A
// change restarts the server, so it is made only where nodes differ, and kept while the primary is unreachable.
func (p *pass) followArchitecture(ctx context.Context, s objects.StoreServer, want *appsv1.Deployment) error {
	if s != objects.BackupStoreServer {
		return nil
	}
	present := &appsv1.Deployment{}
	if err := p.Client.Get(ctx, client.ObjectKeyFromObject(want), present); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading Deployment %s: %w", want.Name, err)
	}
	preferred := preflight.Architecture(present.Annotations[annotationArchitecture])
	if n := preflight.ArchitectureToClone(p.cluster, p.reports[p.cluster.Status.CurrentPrimary]); n != "" && n != preferred && p.hasOtherNodes(ctx, n) {
		preferred = n
	}
	if preferred != "" {
		metav1.SetMetaDataAnnotation(&want.ObjectMeta, annotationArchitecture, string(preferred))
		preferred.Prefer(&want.Spec.Template.Spec)
	}
	return nil
}

// hasOtherNodes reports whether a node is known to have another architecture. A namespaced operator may not read nodes.
func (p *pass) hasOtherNodes(ctx context.Context, n preflight.Architecture) bool {
	other, err := labels.NewRequirement(corev1.LabelArchStable, selection.NotEquals, []string{string(n)})
	if err != nil {
		return false
	}
	nodes := &corev1.NodeList{}
	fromWatchCache := &metav1.ListOptions{ResourceVersion: "0"}
	err = p.Live.List(ctx, nodes, &client.ListOptions{LabelSelector: labels.NewSelector().Add(*other), Raw: fromWatchCache})
	return err == nil && slices.ContainsFunc(nodes.Items, func(node corev1.Node) bool { return node.Labels[corev1.LabelArchStable] != "" })
}
