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

// fixedOptions maps the options that are fixed for the life of a data directory to their defaults. A server does not
// start on data that was initialized with another value; see the reference manual on lower_case_table_names,
// innodb_page_size and innodb_data_file_path.
var fixedOptions = map[string]string{
	"lower_case_table_names": "0", "innodb_page_size": "16384", "innodb_data_file_path": "ibdata1:12M:autoextend",
}

// CheckChange returns the problems, sorted by key, of replacing the settings that existing data was initialized with by
// the parameters and additional files of after. A removed key is reported under its standard name.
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

// oneFile matches an innodb_data_file_path with a single file: its name, its initial size, and whether it autoextends.
var oneFile = regexp.MustCompile(`^([^:;]+):(\d+[KMGkmg]?)(:autoextend(?::max:\d+[KMGkmg]?)?)?$`)

// stillFits reports whether the server accepts its system tablespace under a changed innodb_data_file_path. An
// autoextending file may be larger than its declared initial size, and its maximum may be raised.
func stillFits(was, is string) bool {
	then, now := oneFile.FindStringSubmatch(was), oneFile.FindStringSubmatch(is)
	if then == nil || now == nil || now[3] == "" {
		return false
	}
	there, _ := size(then[2])
	least, _ := size(now[2])
	return then[1] == now[1] && least <= there
}

// lookup finds an option in any spelling.
func lookup(all []setting, name string) (key, value string) {
	for _, s := range slices.Backward(all) {
		if identity(s.key) == name {
			return s.key, s.value
		}
	}
	return "", ""
}

// Size finds a size option in any spelling, and returns the user's key and the bytes. The bytes are 0 if the option is
// unset or not a size.
func Size(parameters map[string]string, option string) (key string, bytes uint64) {
	key, value := lookup(settings(parameters, nil), option)
	bytes, _ = size(value)
	return key, bytes
}

// size parses a number as the server does. K, M, G, T, P and E are powers of 1024, and any text after them is ignored,
// so 10Gi and 10GB equal 10G.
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

// bytes formats a size without a unit: 16K as 16384.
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
