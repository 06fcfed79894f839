package objects

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestARewrittenImageIsStillTheRequestedOne(t *testing.T) {
	for _, tc := range []struct {
		name, actual, spec string
		recorded           bool
		requested          string
		wanted             bool
	}{
		{"any rewrite", "mirror/db@sha256:0a", "mysql:9.7", true, "mysql:9.7", true},
		{"a new image", "mirror/mysql:9.7", "mysql:9.8", true, "mysql:9.7", false},
		{"an earlier Pod at a mirror", "mirror:5000/library/mysql:9.7", "mysql:9.7", false, "mysql:9.7", true},
		{"an earlier Pod with a digest", "mysql@sha256:0a", "mysql:9.7", false, "mysql:9.7", true},
		{"an earlier Pod and a new image", "mirror/mysql:9.7", "mysql:9.8", false, "mirror/mysql:9.7", false},
		{"an earlier Pod and a new registry", "mysql:9.7", "mirror/mysql:9.7", false, "mysql:9.7", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := &api.Cluster{Spec: api.ClusterSpec{ImageName: "mysql:9.7"}}
			c.Default()
			pod := Pod(c, "c1-1", Options{})
			if pod.Spec.Containers[0].Image, c.Spec.ImageName = tc.actual, tc.spec; !tc.recorded {
				delete(pod.Annotations, api.AnnotationImage)
			}
			if got, wanted := RequestedImage(c, pod), RunsWantedServer(c, pod); got != tc.requested || wanted != tc.wanted {
				t.Errorf("requested %s, the wanted server: %t", got, wanted)
			}
		})
	}
}
