package provision_test

import (
	"context"
	"testing"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// The spec has changed, and the primary has not been restarted yet.
func TestAJoinerClonesAPrimaryWithOtherCharacterSetsAndKeepsItsOwn(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "CLONE")
	pki := mysqltest.NewPKI(t)
	primary := mysqltest.Start(t, "c1-1", mysqltest.Options{PKI: pki})
	donor := primary.Source(pki.Issue(t, "cnmsql-replication"))
	want := map[string]string{"character_set_server": "latin1", "collation_server": "latin1_german1_ci", "character_set_filesystem": "utf8mb4"}
	s := mysqltest.New(t, "c1-2", mysqltest.Options{PKI: pki, Parameters: want})
	p, _ := plan(t, s)
	p.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
	p.Donor = func(context.Context) (flavor.Source, error) { return donor, nil }
	p.Progress = func(now *protocol.Provision) {
		if now != nil && now.Attempts > 0 {
			t.Fatalf("the clone failed: %s", now.LastError)
		}
	}
	ensure(t, p)
	if clone, donated := read(t, s), read(t, primary); !clone.Executed.Equal(donated.Executed) {
		t.Errorf("the clone has executed %s, the primary %s", clone.Executed, donated.Executed)
	}
	for name, value := range want {
		if got := s.Query(t, "SELECT @@global."+name); got != value {
			t.Errorf("%s is %s after the clone, want %s", name, got, value)
		}
	}
}
