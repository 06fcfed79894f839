package sqlconn

import (
	"errors"
	"slices"

	"github.com/go-sql-driver/mysql"
)

// Errno returns the server's error number, or 0 if err is nil or does not come from the server.
func Errno(err error) uint16 {
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return e.Number
	}
	return 0
}

// HasErrno reports whether err is a server error with one of the numbers.
func HasErrno(err error, numbers ...uint16) bool {
	n := Errno(err)
	return n != 0 && slices.Contains(numbers, n)
}
