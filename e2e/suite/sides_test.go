package suite

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// sides is a server's semi-sync state: whether each side is enabled, and whether it is active.
type sides struct{ Source, SourceWorks, Replica, ReplicaWorks string }

// The expected sides of a primary and of a replica, whatever their previous roles.
var (
	ofPrimary = sides{Source: "ON", SourceWorks: "ON", Replica: "OFF", ReplicaWorks: "OFF"}
	ofReplica = sides{Source: "OFF", SourceWorks: "OFF", Replica: "ON", ReplicaWorks: "ON"}
)

// rightSides polls every server of a semi-sync Cluster until only the primary waits for acknowledgements and only the
// replicas send them. Every test that may change the primary ends with it; see whileWriting.
func rightSides(t *testing.T, e *framework.Environment, key client.ObjectKey, db *framework.Database) {
	t.Helper()
	if !status(t, e, key).SemiSyncEnabled() {
		return
	}
	NewWithT(t).Eventually(func() (map[string]sides, error) { return wrongSides(t, db, status(t, e, key)) }, readyWithin, "250ms").Should(BeEmpty(),
		"servers with the sides of another role; a primary has %+v, a replica %+v", ofPrimary, ofReplica)
}

// wrongSides returns the servers whose sides do not match their role.
func wrongSides(t *testing.T, db *framework.Database, c *api.Cluster) (map[string]sides, error) {
	wrong := map[string]sides{}
	for _, name := range c.Status.InstanceNames {
		want := ofReplica
		if name == c.Status.CurrentPrimary {
			want = ofPrimary
		}
		got, err := sidesOf(t, db, name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if want == ofPrimary && db.Flavor().Name == api.FlavorMariaDB {
			want.Replica = got.Replica // my.cnf turns it on, and it has no effect without a source
		}
		if got != want {
			wrong[name] = got
		}
	}
	return wrong, nil
}

func sidesOf(t *testing.T, db *framework.Database, instance string) (sides, error) {
	server, err := db.Open(instance)
	if err != nil {
		return sides{}, err
	}
	defer func() { _ = server.Close() }()
	said := map[string]string{}
	for _, query := range []string{`SHOW GLOBAL VARIABLES LIKE 'rpl\_semi\_sync\_%\_enabled'`, `SHOW GLOBAL STATUS LIKE 'Rpl\_semi\_sync\_%\_status'`} {
		rows, err := server.QueryContext(t.Context(), query)
		if err != nil {
			return sides{}, err
		}
		defer rows.Close()
		for rows.Next() {
			var name, value string
			if err := rows.Scan(&name, &value); err != nil {
				return sides{}, err
			}
			said[strings.ToLower(name)] = value
		}
		if err := rows.Err(); err != nil {
			return sides{}, err
		}
	}
	source, replica := "rpl_semi_sync_"+db.Flavor().Source, "rpl_semi_sync_"+db.Flavor().Replica
	return sides{
		Source: said[source+"_enabled"], SourceWorks: said[source+"_status"],
		Replica: said[replica+"_enabled"], ReplicaWorks: said[replica+"_status"],
	}, nil
}
