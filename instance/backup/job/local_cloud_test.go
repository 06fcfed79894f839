package job_test

import (
	"testing"

	"cnmsql.co/operator/instance/backup/local"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

func TestABackupInGCSOrAzureRestoresLocally(t *testing.T) {
	for name, start := range map[string]func(testing.TB) protocol.Store{"gcs": storetest.FakeGCS, "azure": storetest.Azurite} {
		t.Run(name, func(t *testing.T) {
			store := start(t)
			store.Path = "prod"
			s := newSource(t, store, nil)
			s.session(t, "CREATE DATABASE app", "CREATE TABLE app.t (id int PRIMARY KEY)", "INSERT INTO app.t VALUES (1), (2)")
			s.backup(t, "full")
			q := local.Request{Store: store, Cluster: "shop"}
			var sum int
			if err := restoreLocally(t, q).follow().QueryRowContext(t.Context(), "SELECT SUM(id) FROM app.t").Scan(&sum); err != nil || sum != 3 {
				t.Errorf("sum %d, %v", sum, err)
			}
		})
	}
}
