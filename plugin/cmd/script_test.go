package cmd

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	corev1 "k8s.io/api/core/v1"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// The first lines of dumps that mysqldump 9.7 made, with and without --set-gtid-purged=OFF.
const (
	dumped = `-- MySQL dump 10.13  Distrib 9.7.4, for Linux (x86_64)
/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */;
`
	withNumbers = dumped + `SET @MYSQLDUMP_TEMP_LOG_BIN = @@SESSION.SQL_LOG_BIN;
SET @@SESSION.SQL_LOG_BIN= 0;

--
-- GTID state at the beginning of the backup 
--

SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ '11111111-1111-1111-1111-111111111111:1-9';
CREATE TABLE t (id INT);
`
	without = dumped + "CREATE TABLE t (id INT);\nINSERT INTO t VALUES ('SET SQL_LOG_BIN = 0;');\nSET @OLD_SQL_LOG_BIN=1;\n-- Dump completed\n"
)

func TestDumpThatWouldNotReplicateIsNotLoaded(t *testing.T) {
	pod := aPod("c1-1", "x")
	pod.Status.Phase = corev1.PodRunning
	w := newWorld(t, cluster("a", "c1"), pod)
	for name, tc := range map[string]struct {
		in      io.Reader
		refused bool
	}{
		"with numbers":                {strings.NewReader(withNumbers), true},
		"with numbers, byte by byte":  {iotest.OneByteReader(strings.NewReader(withNumbers)), true},
		"numbers alone":               {strings.NewReader("set global gtid_purged = '+x:1';"), true},
		"switched off in other words": {strings.NewReader("\n  set session sql_log_bin = off;"), true},
		"without":                     {strings.NewReader(without), false},
		"without, byte by byte":       {iotest.OneByteReader(strings.NewReader(without)), false},
		"far into the script":         {strings.NewReader(strings.Repeat("SELECT 1;\n", 10_000) + withNumbers), true},
	} {
		t.Run(name, func(t *testing.T) {
			got := ""
			w.in = tc.in
			w.kubectl = func(_ context.Context, in io.Reader, _ ...string) error {
				read, err := io.ReadAll(in)
				got = string(read)
				return err
			}
			_, err := w.call("mysql")
			if (err != nil) != tc.refused || err != nil && !strings.Contains(err.Error(), "--set-gtid-purged=OFF") {
				t.Error(err)
			}
			if created := strings.Contains(got, "CREATE"); created == tc.refused {
				t.Errorf("loaded: %.2000s", got)
			}
		})
	}
}

func TestTheMySQLSchemaOfADumpIsSkippedWithAWarning(t *testing.T) {
	const dump = "DROP TABLE IF EXISTS `user`;\nUSE shop;\nDROP TABLE IF EXISTS `user`;\n"
	for _, args := range [][]string{{"mysql"}, {"-Dmysql"}, {"-D", "mysql"}, {"--database=mysql", "--max-allowed-packet", "1G"}} {
		var warnings bytes.Buffer
		got, err := io.ReadAll(newScript(Options{In: strings.NewReader(dump), Err: &warnings}, cluster("a", "c1"), flavor.Default(), args, 0))
		if err != nil || string(got) != "\nUSE shop;\nDROP TABLE IF EXISTS `user`;\n"+sqlscript.Disarm(";") {
			t.Errorf("%q: error %v, output %q", args, err, got)
		}
		if !strings.Contains(warnings.String(), "line 1: skipping the mysql schema") {
			t.Errorf("%q: warnings %q", args, &warnings)
		}
	}
}
