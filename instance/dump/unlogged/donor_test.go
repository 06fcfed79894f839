package unlogged

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestADonorMustMatchThePrimaryInEveryPart(t *testing.T) {
	for _, differing := range []Part{"", clients, Names, Definitions} {
		err := Compare(t.Context(), func(_ context.Context, instance string, q Request) (Catalog, error) {
			switch {
			case instance == "c-2" && q.Part == differing:
				return Catalog{}, nil
			case q.Part == clients:
				return Catalog{allLogged: 1}, nil
			}
			return Catalog{"table `a`.`t`": 7}, nil
		}, "c-1", "c-2")
		if (err == nil) != (differing == "") {
			t.Errorf("with a difference in the part %q, the comparison returned %v", differing, err)
		}
	}
}

func TestAReplicaRemembersAnUnloggedClientAfterARestart(t *testing.T) {
	mysqltest.Extended(t)
	s, server := start(t, "replica", mysqltest.NewPKI(t))
	makeWritable(t, s)
	role := Role{Replica: true, Started: time.Now()}
	w := &Watcher{Server: server, Marker: filepath.Join(t.TempDir(), "unlogged"), Changed: func() {}, Role: func() Role { return role }}
	w.pass(t.Context(), time.Now())
	if _, err := os.Stat(w.Marker); err == nil {
		t.Fatal("the volume is marked without a client")
	}
	// MariaDB's digests have whole seconds, so a client in the second of the start counts as the init file.
	for seen := false; !seen; {
		seen = s.Query(t, fmt.Sprint("SELECT UNIX_TIMESTAMP() > ", role.Started.Unix()+1)) == "1"
		s.Exec(t, "SET sql_log_bin = 0", "DO 1") // The first has its digest once the second has run.
	}
	w.pass(t.Context(), time.Now().Add(clientsInterval))
	role.Started = time.Now()
	if c, err := w.Catalog(t.Context(), Request{Part: clients}); err != nil || c[allLogged] != 0 {
		t.Errorf("got %v and %v, want a replica that cannot donate", c, err)
	}
}
