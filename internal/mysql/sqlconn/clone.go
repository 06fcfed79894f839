package sqlconn

import (
	"regexp"
	"strconv"

	"cnmsql.co/operator/internal/mysql/errno"
)

// donorError finds the donor's error number, which the server reports only inside its own error's text.
var donorError = regexp.MustCompile(`: (\d+) : `)

// CloneErrno is Errno for CLONE INSTANCE. If the donor failed, it returns the donor's error number.
func CloneErrno(err error) uint16 {
	number := Errno(err)
	if number != errno.CloneDonor {
		return number
	}
	if match := donorError.FindStringSubmatch(err.Error()); match != nil {
		if inner, err := strconv.ParseUint(match[1], 10, 16); err == nil && inner != 0 {
			return uint16(inner)
		}
	}
	return number
}
