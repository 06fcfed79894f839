package errant

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

var update = flag.Bool("update", false, "rewrite the plugin's testdata from the server's files")

// errantWrites are seven transactions. The plugin's tests decode them.
func errantWrites(t *testing.T) []string {
	compress := "SET GLOBAL log_bin_compress = ON"
	if mysqltest.IsMySQL(t) {
		compress = "SET binlog_transaction_compression = ON, binlog_row_value_options = PARTIAL_JSON"
	}
	return []string{
		"SET NAMES utf8mb4",
		"CREATE TABLE d.t (id INT UNSIGNED PRIMARY KEY, v TEXT, price DECIMAL(8,2), at DATETIME(3), j JSON, b BLOB)",
		`INSERT INTO d.t VALUES (4294967295, 'it''s café', -12.50, '2030-01-02 03:04:05.678', '{"a": [1, null]}', x'1bff')`,
		"BEGIN", "INSERT INTO d.t (id) VALUES (1), (2)", "UPDATE d.t SET v = 'new' WHERE id = 1", "DELETE FROM d.t WHERE id = 2", "COMMIT",
		"FLUSH LOCAL BINARY LOGS", "CREATE USER ann IDENTIFIED BY 'secret'",
		"SET GLOBAL binlog_row_metadata = FULL", "SET binlog_row_image = MINIMAL", compress,
		"UPDATE d.t SET v = REPEAT('z', 1000) WHERE id = 1", "UPDATE d.t SET j = JSON_SET(j, '$.a[0]', 2) WHERE id > 1", "DROP TABLE d.t",
	}
}

func TestAnAnswerHasTheTransactionsAndNamesThePurgedOnes(t *testing.T) {
	mysqltest.Extended(t)
	server := mysqltest.Start(t, "errant", mysqltest.Options{})
	_, err := server.Control(t).ExecContext(t.Context(), "SET GLOBAL read_only = OFF")
	check(t, err)
	executed := func() gtid.Set {
		m, err := server.SQL.Read(t.Context())
		check(t, err)
		return byNumber.Resolve(m.Executed)
	}
	server.Exec(t, "CREATE DATABASE replicated")
	before, logs := executed(), Logs{Dir: func() string { return server.Layout.Binlog }}
	server.Exec(t, "CREATE DATABASE d", "FLUSH LOCAL BINARY LOGS")
	purged := executed().Minus(before)
	gomega.NewWithT(t).Eventually(func() []string { // MariaDB keeps a file until its checkpoint.
		paths, err := logs.paths()
		check(t, err)
		server.Exec(t, "PURGE BINARY LOGS TO '"+filepath.Base(paths[len(paths)-1])+"'")
		return paths
	}, "30s", "100ms").Should(gomega.HaveLen(1))
	server.Exec(t, errantWrites(t)...)
	want, err := gtid.ParseAny(executed().Minus(before).String())
	check(t, err)

	var out bytes.Buffer
	check(t, logs.Answer(t.Context(), want, &out))
	line, log, _ := bytes.Cut(out.Bytes(), []byte("\n"))
	header, path := protocol.ErrantLogHeader{}, filepath.Join(t.TempDir(), "log")
	check(t, errors.Join(json.Unmarshal(line, &header), os.WriteFile(path, log, 0o600)))
	if got := transactionsOf(t, path); len(got) != 7 || header != (protocol.ErrantLogHeader{Purged: purged.String(), PurgedCount: 1}) {
		t.Errorf("%+v with %v; %s was purged", header, got, purged)
	}
	if *update {
		check(t, os.WriteFile("../../../plugin/errant/testdata/"+string(mysqltest.Dialect(t).Flavor)+".export", out.Bytes(), 0o600))
	}
}

func TestAnExportIsCutExactlyAtItsLimit(t *testing.T) {
	dir, all := recorded(t)
	var out bytes.Buffer
	if err := (Logs{Dir: func() string { return dir }}).Export(t.Context(), union(all), &cutWriter{&out, 500}); !errors.Is(err, errTooLarge) || out.Len() != 500 {
		t.Errorf("%d bytes, %v", out.Len(), err)
	}
}
