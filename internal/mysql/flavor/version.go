package flavor

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// newest stands for an unknown part of a Version, which sorts highest: a tag like "8.4" means the newest release of
// that series.
const newest = 1 << 20

// Version is a release such as 8.4.3. What a distributor appends (the "-3" of Percona Server, "-log") is no part of it.
type Version struct {
	Major, Minor, Patch int
}

// Compare orders versions: negative when v is older than other, zero when both are the same, positive when newer.
func (v Version) Compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Major, other.Major), cmp.Compare(v.Minor, other.Minor), cmp.Compare(v.Patch, other.Patch))
}

// AtLeast reports whether v is major.minor.patch or newer.
func (v Version) AtLeast(major, minor, patch int) bool {
	return v.Compare(Version{major, minor, patch}) >= 0
}

// versionRules judge the versions of one flavor.
type versionRules struct {
	// use names the supported versions in messages.
	use string
	// released: the flavor has such a series, or will soon. untested: supported, but later than any tested series.
	supported, released, untested func(Version) bool
	// onDataOf is described at Server.OnDataOf.
	onDataOf func(server, data Version) string
}

// lines lists MySQL's major versions, each with its last series, which has long-term support. Later releases are
// numbered by year and month, from 26.7 on.
var lines = []struct{ major, last int }{{8, 4}, {9, 7}}

// line returns the index in lines of a version's major version.
func (v Version) line() int {
	for i, l := range lines {
		if v.Major <= l.major {
			return i
		}
	}
	return len(lines)
}

// released reports whether MySQL has such a series, or soon will.
func (v Version) released() bool {
	last := 7 // the last series of MySQL 5
	switch i := v.line(); {
	case i == len(lines):
		return v.Major >= 26 && v.Major < 36 && v.Minor >= 1 && (v.Minor <= 12 || v.Minor == newest)
	case v.Major == lines[i].major:
		last = lines[i].last
	case v.Major != 5:
		return false
	}
	return v.Minor <= last || v.Minor == newest
}

// OnDataOf returns why a MySQL server of this version cannot start on the data of another, with the remedy. It returns
// "" if it can, or if that is unknown. A server accepts data from any earlier version of its own major version, and
// from the last series of the previous one. It accepts no later data, except from another patch release of a long-term
// series.
func (v Version) OnDataOf(data Version) string {
	for i := data.line(); i < v.line(); i++ {
		if l := lines[i]; i > data.line() || data.Minor < l.last {
			return fmt.Sprintf("MySQL %s cannot upgrade data from %s directly: upgrade to %d.%d first", v, data, l.major, l.last)
		}
	}
	same := v.Major == data.Major && v.Minor == data.Minor
	patches := same && (v.line() == len(lines) || v.Minor == lines[v.line()].last)
	if v.Compare(data) < 0 && !patches {
		return fmt.Sprintf("MySQL %s cannot downgrade data from %s: use %s or newer", v, data, data)
	}
	return ""
}

// ClonesFrom reports whether a server of this version can be cloned from the donor: both are of one series, or a series
// is unknown.
func (v Version) ClonesFrom(donor Version) bool {
	return v.Major == donor.Major && (v.Minor == donor.Minor || v.Minor == newest || donor.Minor == newest)
}

// String returns the version with as many numbers as are known: 8.4.3, or 8.4 for the newest of that series.
func (v Version) String() string {
	switch {
	case v.Minor == newest:
		return strconv.Itoa(v.Major)
	case v.Patch == newest:
		return fmt.Sprintf("%d.%d", v.Major, v.Minor)
	}
	return fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch)
}

// Parse reads the flavor and version from the text of `mysqld --version` or of `SELECT VERSION()`. It does not judge
// whether they are supported: see [For].
func Parse(text string) (Flavor, Version, error) {
	number := strings.TrimSpace(text)
	if _, after, found := strings.Cut(number, "Ver "); found {
		number = strings.TrimSpace(after)
	}
	lower := strings.ToLower(text)
	kind := MySQL
	if strings.Contains(lower, "mariadb") {
		kind = MariaDB
		// MariaDB up to 10.x adds this prefix for old replicas that reject a major version of 10.
		number = strings.TrimPrefix(number, "5.5.5-")
	}
	if strings.Contains(lower, "tidb") {
		return "", Version{}, fmt.Errorf("reading the server version from %.80q: this is TiDB, not MySQL", text)
	}
	v, err := parseNumbers(number, 3)
	if err != nil {
		return "", Version{}, fmt.Errorf("reading the server version from %.80q: %w", text, err)
	}
	return kind, v, nil
}

// parseNumbers reads one to three numbers separated by dots, at least want of them, up to the first other character.
// The numbers that are missing are newest.
func parseNumbers(text string, want int) (Version, error) {
	end := strings.IndexFunc(text, func(r rune) bool { return (r < '0' || r > '9') && r != '.' })
	if end >= 0 {
		text = text[:end]
	}
	parts := strings.Split(text, ".")
	if len(parts) < want || len(parts) > 3 {
		return Version{}, errors.New("no version number found")
	}
	numbers := [3]int{newest, newest, newest}
	for i, part := range parts {
		n, err := strconv.ParseUint(part, 10, 16)
		if err != nil {
			return Version{}, errors.New("no version number found")
		}
		numbers[i] = int(n)
	}
	return Version{numbers[0], numbers[1], numbers[2]}, nil
}
