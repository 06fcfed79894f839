package volume

import (
	"encoding/json"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestTheRequestedSizeIsThatOfTheLogVolume(t *testing.T) {
	var c api.Cluster
	expect := func(want uint64) {
		t.Helper()
		if got := RequestedLogSpace(&c); got != want {
			t.Errorf("got %d, want %d", got, want)
		}
	}
	c.Spec.Storage.Size = resource.MustParse("100")
	expect(100)
	c.Status.GrownStorage = &api.GrownStorage{Size: new(resource.MustParse("125"))}
	expect(125)
	c.Spec.BinlogStorage = &api.StorageConfiguration{Size: resource.MustParse("20")}
	expect(20)
}

func TestTheSizeOfArchivedLogsFollowsTheVolume(t *testing.T) {
	for name, tc := range map[string]struct {
		volume     string
		tuning     api.Tuning
		field      int32
		parameters map[string]string
		want       int64
	}{
		"a small volume":      {"1Gi", api.TuningV3, 0, nil, 16},
		"a medium volume":     {"500Gi", api.TuningV3, 0, nil, 125},
		"a large volume":      {"4Ti", api.TuningV3, 0, nil, 256},
		"an existing Cluster": {"4Ti", api.TuningV2, 0, nil, 16},
		"the field is set":    {"4Ti", api.TuningV3, 16, nil, 16},
		"the option is set":   {"4Ti", api.TuningV3, 0, map[string]string{"max-binlog-size": "16M"}, 16},
	} {
		var c api.Cluster
		if err := json.Unmarshal([]byte(`{"backup": {"volumeStore": {"claimName": "nfs"}, "continuousArchiving": {"enabled": true}}}`), &c.Spec); err != nil {
			t.Fatal(err)
		}
		c.Spec.Storage.Size, c.Spec.Backup.ContinuousArchiving.MaxBinlogSizeMB = resource.MustParse(tc.volume), tc.field
		c.Spec.MySQL.Tuning, c.Spec.MySQL.Parameters = tc.tuning, tc.parameters
		if got := LogsArchived(&c).MaxBinlogSize >> 20; got != tc.want {
			t.Errorf("%s: files of %d MiB, want %d", name, got, tc.want)
		}
	}
}
