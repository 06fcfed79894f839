package archive

import (
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyAStoreThatNeedsOneNodeIsPlaced(t *testing.T) {
	for _, tc := range []struct {
		mode            corev1.PersistentVolumeAccessMode
		node            string
		tied, preferred bool
	}{
		{corev1.ReadWriteMany, "amd64", false, false},
		{corev1.ReadWriteOnce, "arm64", true, false},
		{corev1.ReadWriteOnce, "amd64", true, true},
	} {
		g, server := NewWithT(t), objects.BackupStoreServer
		c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "c1"}, Status: api.ClusterStatus{CurrentPrimary: "c1-1"}}
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "backups"}}
		claim.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{tc.mode}
		k := fake.NewFakeClient(claim, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n", Labels: map[string]string{corev1.LabelArchStable: tc.node}}})
		p := &pass{Reconciler: &Reconciler{Client: k, Live: k}, facts: &facts{cluster: c}}
		// The second pass has lost the primary's report.
		for _, p.reports = range []map[string]*protocol.Report{{"c1-1": {Executable: &protocol.Executable{Architecture: "arm64"}}}, nil} {
			_, _ = p.serve(t.Context(), server, fieldBackup, claim.Name) // Nothing issues its certificate.
			d := &appsv1.Deployment{}
			g.Expect(k.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: server.Name(c)}, d)).To(Succeed())
			if a := d.Spec.Template.Spec.Affinity; (a != nil && a.PodAffinity != nil) != tc.tied || (a != nil && a.NodeAffinity != nil) != tc.preferred {
				t.Errorf("%+v: affinity %v", tc, a)
			}
		}
	}
}
