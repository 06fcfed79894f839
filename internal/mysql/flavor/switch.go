package flavor

import (
	"fmt"
	"strings"
)

// IsOn parses the value of a boolean variable. With an error it returns true, which is the safe answer for read_only
// and similar variables.
func IsOn(text string) (bool, error) {
	switch strings.ToUpper(text) {
	case "0", "OFF":
		return false, nil
	case "1", "ON":
		return true, nil
	}
	return true, fmt.Errorf("%.40q is neither on nor off", text)
}

// IsReadOnly reads the value of read_only. From MariaDB 12 on it has further levels, all of which keep ordinary clients from
// writing.
func IsReadOnly(text string) (bool, error) {
	switch strings.ToUpper(text) {
	case "NO_LOCK", "NO_LOCK_NO_ADMIN":
		return true, nil
	}
	return IsOn(text)
}
