// Package reload applies a changed my.cnf to a running server.
// It also finds where the server has drifted from its my.cnf.
//
// After a reload, the server's global variables equal those of a server that starts with the new file, except that a
// resized buffer pool keeps the sizes of its chunks and its adaptive hash index. Where that is uncertain, nothing changes
// and the outcome is that a restart is needed.
//
// mysqld itself interprets both files: `mysqld --verbose --help` lists each option's value after reading a file. The
// difference between the two listings covers units, rounding, aliases, removed options and most derived values. What
// the server derives later in its startup is in tables.go, which TestEveryVariableEqualsThatOfAFreshServer checks.
//
// The variables are set by one SET GLOBAL and read back. If the result is not the expected one, the previous values are
// restored. Nothing is persisted except my.cnf, and no variable of the role logic is ever set.
package reload
