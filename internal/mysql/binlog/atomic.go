package binlog

import "bytes"

// The status variables of a Query event that can precede statusDDLXID, and that one.
const (
	statusTimeZone  = 5
	statusCatalog   = 6
	statusInvoker   = 11
	statusDatabases = 12
	statusDDLXID    = 17
)

// statusSizes has the size of each status variable of a fixed size, by its code.
var statusSizes = map[uint64]uint64{0: 4, 1: 8, 3: 4, 4: 6, 7: 2, 8: 2, 9: 8, 10: 4, 13: 3, 16: 1}

// IsAtomicDDL reports whether the body of a Query event has an XID. MySQL logs one with DDL that InnoDB prepares before
// it is logged, and commits afterwards.
func IsAtomicDDL(query []byte) bool {
	const beforeStatus, tooManyDatabases = 11, 254
	d := newDecoder(query)
	d.Bytes(beforeStatus)
	d.Rest = d.Bytes(d.Fixed(2))
	for len(d.Rest) > 0 {
		switch code := d.Fixed(1); code {
		case statusDDLXID:
			return true
		case statusTimeZone, statusCatalog:
			d.Bytes(d.Fixed(1))
		case statusInvoker:
			d.Bytes(d.Fixed(1))
			d.Bytes(d.Fixed(1))
		case statusDatabases:
			for n := d.Fixed(1); n > 0 && n != tooManyDatabases; n-- {
				_, d.Rest, _ = bytes.Cut(d.Rest, []byte{0})
			}
		default:
			size, known := statusSizes[code]
			if !known {
				return false
			}
			d.Bytes(size)
		}
	}
	return false
}

// ServerVersion returns the version of the server that wrote a format description event from ReadPreamble.
func ServerVersion(description []byte) string {
	const at, size = HeaderSize + 2, 50
	version, _, _ := bytes.Cut(description[at:at+size], []byte{0})
	return string(version)
}
