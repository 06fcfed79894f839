package validate

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestASizeCanBeLoweredToWhatTheVolumesHaveReached(t *testing.T) {
	before := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c1-1"}}
	before.Spec.Storage.Size, before.Spec.BinlogStorage = resource.MustParse("200Gi"), &api.StorageConfiguration{Size: resource.MustParse("50Gi")}
	before.Status.ReachedStorage = &api.ReachedStorage{Size: new(resource.MustParse("20Gi")), BinlogSize: new(resource.MustParse("5Gi"))}
	for _, tc := range []struct{ data, binlog, refused string }{
		{"20Gi", "5Gi", ""}, {"30Gi", "6Gi", ""}, {"19Gi", "5Gi", "spec.storage.size"}, {"20Gi", "4Gi", "spec.binlogStorage.size"},
	} {
		after, refused := before.DeepCopy(), ""
		after.Spec.Storage.Size, after.Spec.BinlogStorage.Size = resource.MustParse(tc.data), resource.MustParse(tc.binlog)
		for _, err := range storageChange(before, after) {
			refused += err.Field
		}
		if refused != tc.refused {
			t.Errorf("%+v: refused %q", tc, refused)
		}
	}
}

func TestAMoveToOtherVolumesIsAdmittedWithAWarning(t *testing.T) {
	before := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c1-1", Storage: &api.StorageStatus{Data: api.AcceptedStorage{Bytes: 2 << 30}}}}
	before.Spec.Storage.Size = resource.MustParse("2Gi")
	after := before.DeepCopy()
	after.Spec.Storage.Size, after.Spec.Storage.StorageClass = resource.MustParse("1Gi"), new("fast")
	if errs, warnings := storageChange(before, after), storageMove(before, after); len(errs) > 0 || len(warnings) != 2 || storageMove(before, before) != nil {
		t.Errorf("errors %v, warnings %q", errs, warnings)
	}
	if warnings := storageMove(after, before); warnings != nil {
		t.Errorf("the revert of an edit that was not accepted: %q", warnings)
	}
	before.Spec.Storage.Size = resource.MustParse("1500Mi")
	if warnings := storageMove(after, before); len(warnings) != 1 {
		t.Errorf("a raised size that is still below the accepted one: %q", warnings)
	}
}
