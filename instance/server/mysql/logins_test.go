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

func TestAnAccountWithItsOwnLimitIsRefusedLikeAnyOther(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "login limit")
	t.Parallel()
	ctx, s := t.Context(), mysqltest.Start(t, "a", mysqltest.Options{})
	const usersOwn = "SET @greeted = 1"
	logsIn := func(when string, want bool) {
		t.Helper()
		db := s.Client(t, "pool", "secret")
		defer db.Close()
		var greeted int
		if err := db.QueryRowContext(ctx, "SELECT @greeted").Scan(&greeted); (err == nil) != want {
			t.Errorf("%s: a query of the account gave %v, want success: %t", when, err, want)
		}
	}
	must(t, s.SQL.OpenWrites(ctx))
	s.Exec(t, "CREATE USER pool IDENTIFIED BY 'secret' WITH MAX_USER_CONNECTIONS 20", "SET GLOBAL init_connect = '"+usersOwn+"'")
	must(t, mysql.LimitLogins(ctx, s.SQL, true))
	logsIn("with limited logins", false)
	must(t, mysql.LimitLogins(ctx, s.SQL, false))
	logsIn("after the limit", true)
	for range 2 {
		must(t, s.SQL.Demote(ctx, mysql.DemoteOptions{}))
	}
	logsIn("after a step-down", false)
	must(t, s.SQL.AdmitClients(ctx))
	logsIn("once clients are admitted", true)
	if got := s.Query(t, "SELECT @@global.init_connect"); got != usersOwn {
		t.Errorf("init_connect is %q, want the user's %q", got, usersOwn)
	}
}
