package volumes

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

func TestAReplacedPasswordSecretIsRetainedWithTheVolumes(t *testing.T) {
	c, s := &api.Cluster{}, corev1.Secret{Type: corev1.SecretTypeOpaque, Data: map[string][]byte{"username": {'u'}, "password": {'p'}}}
	c.UID, s.Labels = "uid", objects.Labels(c, "")
	objects.SetRetention(c, &s)
	c.Spec.VolumeRetention = api.VolumesRetain
	var p plan
	if p.retain(&facts{cluster: c, secrets: []corev1.Secret{s}}); len(p.changes) != 1 || len(p.changes[0].after.GetOwnerReferences()) > 0 {
		t.Errorf("got the changes %+v, want the Secret's owner removed", p.changes)
	}
}
