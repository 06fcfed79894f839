package plan_test

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
)

func TestAHostIsRewrittenOrFoundUnmatchable(t *testing.T) {
	for _, c := range []struct {
		flavor           flavor.Flavor
		declared, stored string
		resolves, works  bool
	}{
		{flavor.MySQL, "10.244.0.0/16", "10.244.0.0/16", false, true},
		{flavor.MySQL, "10.244.9.1/16", "10.244.0.0/16", false, true},
		{flavor.MariaDB, "10.244.0.0/16", "10.244.0.0/255.255.0.0", false, true},
		{flavor.MariaDB, "10.244.9.1/21", "10.244.8.0/255.255.248.0", false, true},
		{flavor.MariaDB, "0.0.0.0/0", "0.0.0.0/0", true, false},
		{flavor.MariaDB, "fd00::/8", "fd00::/8", true, false},
		{flavor.MySQL, "FD00:%", "fd00:%", false, true},
		{flavor.MySQL, "::1", "::1", false, true},
		{flavor.MySQL, "::ffff:10.0.0.1", "::ffff:10.0.0.1", false, false},
		{flavor.MySQL, "010.0.0.1", "010.0.0.1", true, false},
		{flavor.MySQL, "%.svc", "%.svc", false, false},
		{flavor.MySQL, "%.svc", "%.svc", true, true},
		{flavor.MariaDB, "", "%", false, true},
	} {
		s := converged(c.flavor)
		s.declared.Host, s.server.ResolvesNames = c.declared, c.resolves
		want, err := s.server.Want(grants.Rules{Flavor: c.flavor}, s.declared)
		if err != nil || want.Name.Host != c.stored || (want.Unmatchable == "") != c.works {
			t.Errorf("%+v: got %q, %q, %v", c, want.Name.Host, want.Unmatchable, err)
		}
	}
}
