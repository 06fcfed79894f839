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

// sides is what a server says of both sides of its semi-synchronous replication: which are switched on, and which work.
type sides struct{ Source, SourceWorks, Replica, ReplicaWorks string }

// The sides of a primary and of a replica, whichever roles they had before.
var (
	ofPrimary = sides{Source: "ON", SourceWorks: "ON", Replica: "OFF", ReplicaWorks: "OFF"}
	ofReplica = sides{Source: "OFF", SourceWorks: "OFF", Replica: "ON", ReplicaWorks: "ON"}
)

// rightSides asks every server of a Cluster with semi-synchronous replication, until the primary alone waits for
// acknowledgements and its replicas alone give them. Every test that may move the role ends with it, see whileWriting.
func rightSides(t *testing.T, e *framework.Environment, key client.ObjectKey, db *framework.Database) {
	t.Helper()
	if !status(t, e, key).SemiSyncEnabled() {
		return
	}
	NewWithT(t).Eventually(func() (map[string]sides, error) { return wrongSides(t, db, status(t, e, key)) }, readyWithin, "250ms").Should(BeEmpty(),
		"servers with the sides of another role; a primary has %+v, a replica %+v", ofPrimary, ofReplica)
}

// wrongSides are those of servers that have other ones than their role wants.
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
