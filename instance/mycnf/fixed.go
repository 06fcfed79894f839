package mycnf

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// fixedOptions hold for the life of a data directory: a server does not start on data that were initialised with another
// value (the reference manual on lower_case_table_names, innodb_page_size and innodb_data_file_path). The values are the defaults.
var fixedOptions = map[string]string{
	"lower_case_table_names": "0", "innodb_page_size": "16384", "innodb_data_file_path": "ibdata1:12M:autoextend",
}

// CheckChange returns the problems of a user's settings, the parameters and additional files of after, that replace those which
// existing data were initialised with, in order of their keys. A key that was left out is named as the servers have it.
func CheckChange(before, after Input) []Problem {
	then, now := settings(before.Parameters, before.AdditionalFiles), settings(after.Parameters, after.AdditionalFiles)
	var problems []Problem
	for name, otherwise := range fixedOptions {
		_, was := lookup(then, name)
		key, is := lookup(now, name)
		if was, is = cmp.Or(was, otherwise), cmp.Or(is, otherwise); bytes(was) != bytes(is) && !stillFits(was, is) {
			problems = append(problems, Problem{cmp.Or(key, name), fmt.Sprintf("the data directory was initialized with %s, and mysqld cannot start on it with %.80s", was, is), "restore the previous value"})
		}
	}
	slices.SortFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Key, b.Key) })
	return problems
}

// oneFile is a value of innodb_data_file_path that names a single file: its name, the size that it begins with, and whether it grows.
var oneFile = regexp.MustCompile(`^([^:;]+):(\d+[KMGkmg]?)(:autoextend(?::max:\d+[KMGkmg]?)?)?$`)

// stillFits tells that a server takes the system tablespace by another innodb_data_file_path, too: a file that may grow may be
// larger than it is said to begin with, and to grow further than it could before.
func stillFits(was, is string) bool {
	then, now := oneFile.FindStringSubmatch(was), oneFile.FindStringSubmatch(is)
	if then == nil || now == nil || now[3] == "" {
		return false
	}
	there, _ := size(then[2])
	least, _ := size(now[2])
	return then[1] == now[1] && least <= there
}

// lookup finds an option in whatever spelling.
func lookup(all []setting, name string) (key, value string) {
	for _, s := range slices.Backward(all) {
		if identity(s.key) == name {
			return s.key, s.value
		}
	}
	return "", ""
}

// Size finds an option that is a size, in whatever spelling, and returns the user's key and the bytes; 0 where it is not set or
// is no size.
func Size(parameters map[string]string, option string) (key string, bytes uint64) {
	key, value := lookup(settings(parameters, nil), option)
	bytes, _ = size(value)
	return key, bytes
}

// size reads a number as the server does: K, M, G, T, P and E are powers of 1024, and what follows them is not looked at. So 10Gi
// and 10GB are 10G.
func size(text string) (uint64, bool) {
	unit := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseUint(strings.TrimSuffix(text, unit), 10, 64)
	power := 0
	if unit != "" {
		power = 1 + strings.Index("KMGTPE", strings.ToUpper(unit[:1]))
	}
	if err != nil || unit != "" && power == 0 || n > math.MaxUint64>>(10*power) {
		return 0, false
	}
	return n << (10 * power), true
}

// bytes writes a size without its unit: 16K as 16384.
func bytes(text string) string {
	if n, is := size(text); is {
		return strconv.FormatUint(n, 10)
	}
	return text
}

// Enabled reports whether a user's parameters and files turn on a boolean option that is off by default.
func Enabled(parameters, files map[string]string, option string) bool {
	key, value := lookup(settings(parameters, files), option)
	name := strings.TrimPrefix(plainName(key), "loose_")
	n, _ := Scalar(cmp.Or(value, "ON"))
	negated := strings.HasPrefix(name, "skip_") || strings.HasPrefix(name, "disable_")
	return key != "" && (n != 0) != negated
}
