// Package mysqltest runs real servers for tests, on 127.0.0.1, from a root filesystem that holds mysqld or mariadbd.
//
// CNMSQL_MYSQL_ROOT names that directory. Without it, tests that need a server are skipped. Every server stops when its
// test ends, or when the test process exits for any reason. Data directories are copies of one template, which is
// created once and kept in the user's cache directory.
//
// It is for tests only. A process that uses it must not use os/exec: see mysqld.Reaper.
package mysqltest
