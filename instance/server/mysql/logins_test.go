package mysql_test

import (
	"testing"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestTheLoginLimitNeverAdmitsRefusedClients(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "login limit")
	t.Parallel()
	ctx, s := t.Context(), mysqltest.Start(t, "a", mysqltest.Options{})
	limit := func(on bool, want string) {
		t.Helper()
		must(t, mysql.LimitLogins(ctx, s.SQL, on))
		if got := s.Query(t, "SELECT @@global.max_user_connections"); got != want {
			t.Errorf("after LimitLogins(%t), max_user_connections is %s, want %s", on, got, want)
		}
		if offline := read(t, s).Offline; offline != (want == "-1") {
			t.Errorf("with max_user_connections = %s, Offline is %t", want, offline)
		}
	}
	must(t, s.SQL.OpenWrites(ctx))
	limit(true, "1")
	limit(false, "0")
	limit(true, "1")
	must(t, s.SQL.Demote(ctx, mysql.DemoteOptions{}))
	limit(false, "-1")
	limit(true, "-1")
}
