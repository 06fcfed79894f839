package mysqltest

import (
	"fmt"
	"testing"
)

// BitnamiPassword is that of root@'%' on a server of StartBitnami. It is longer than MySQL's replication accepts.
const BitnamiPassword = "the-password-in-the-Secret-of-the-release"

// StartBitnami starts a server with the settings of Bitnami's charts. It has no GTIDs, and a binary log only if that is
// the default of its series. On the socket, root has no password.
func StartBitnami(t testing.TB, root string) (socket string, port int) {
	t.Helper()
	port = freePort(t)
	options := []string{
		"--bind-address=127.0.0.1", fmt.Sprint("--port=", port), "--skip-name-resolve", "--explicit-defaults-for-timestamp",
		"--max-allowed-packet=16M", "--character-set-server=utf8mb3", "--collation-server=utf8mb3_general_ci", // 9.7 refuses the charts' UTF8
	}
	if !DialectAt(root).IsMariaDB() {
		options = append(options, "--gtid-mode=OFF", "--enforce-gtid-consistency=OFF", "--loose-default-authentication-plugin=mysql_native_password")
	}
	socket = startPlain(t, root, options)
	db := Connect(t, socket, "root", "")
	defer db.Close()
	for _, statement := range []string{
		"DROP USER IF EXISTS root@'127.0.0.1', root@'::1'",
		"CREATE USER root@'%' IDENTIFIED BY '" + BitnamiPassword + "'", "GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION",
	} {
		_, err := db.ExecContext(t.Context(), statement)
		check(t, err)
	}
	return socket, port
}
