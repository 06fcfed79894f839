package job_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

// MinIO accepts the writes, under other keys than it lists. The Job fails before it needs a donor.
func TestABackupThroughAnEndpointThatNamesTheBucketFails(t *testing.T) {
	mysqltest.Root(t)
	d := protocol.Destination{Store: storetest.MinIO(t), Cluster: "shop", ArchiveID: "uid"}
	d.Store.S3.Endpoint += "/" + d.Store.S3.Bucket
	r := runJob(t.Context(), t, protocol.Job{Destination: d, Backup: &protocol.BackupJob{ID: "b"}})
	if f := r.Failure; f == nil || f.Cause != protocol.CauseStoreMisconfigured || !strings.Contains(f.Message, "remove it from endpoint") {
		t.Errorf("got %+v, %+v", r.Backup, f)
	}
}
