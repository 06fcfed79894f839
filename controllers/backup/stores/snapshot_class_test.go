package stores

import (
	"testing"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/internal/protocol"
)

func TestTheClassMustFitTheVolumesDriver(t *testing.T) {
	class := func(name, driver, isDefault string) snapshotv1.VolumeSnapshotClass {
		return snapshotv1.VolumeSnapshotClass{
			ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{annotationDefaultClass: isDefault}}, Driver: driver,
		}
	}
	classes := []snapshotv1.VolumeSnapshotClass{
		class("a1", "a", ""), class("a2", "a", "true"), class("b1", "b", ""), class("c1", "c", ""), class("c2", "c", "false"),
	}
	const refused = "refused"
	for _, tc := range []struct{ driver, wanted, want string }{
		{"a", "", "a2"}, {"a", "a1", "a1"}, {"b", "", "b1"}, {"", "b1", "b1"}, {"", "", ""},
		{"a", "b1", refused}, {"a", "typo", refused}, {"c", "", refused}, {"local-path", "", refused},
	} {
		got, err := chooseClass(classes, "c1-1", tc.driver, tc.wanted)
		if protocol.CauseOf(err) == protocol.CauseSnapshotUnsupported {
			got.Name = refused
		}
		if got.Name != tc.want {
			t.Errorf("driver %q, class %q: got %q, %v; want %q", tc.driver, tc.wanted, got.Name, err, tc.want)
		}
	}
}
