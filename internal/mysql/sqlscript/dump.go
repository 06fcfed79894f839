package sqlscript

import "regexp"

// dumpMark matches the comment with which the dump tools begin their output, or the one with which they end it.
var dumpMark = regexp.MustCompile(`(?m)^-- (?:((?:MySQL|MariaDB) dump \d)|Dump completed)`)

// InDump reports whether a dump has begun and not ended after the piece, given the same for the piece before it.
func (s Statement) InDump(before bool) bool {
	for _, m := range dumpMark.FindAllSubmatch(s.Comments, -1) {
		before = len(m[1]) > 0
	}
	return before
}
