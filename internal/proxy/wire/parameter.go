package wire

import (
	"math"
	"strconv"
)

// The types in which drivers bind a number.
const (
	typeTiny       = 0x01
	typeShort      = 0x02
	typeLong       = 0x03
	typeDouble     = 0x05
	typeLongLong   = 0x08
	typeVarchar    = 0x0f
	typeNewDecimal = 0xf6
	typeBlob       = 0xfc
	typeVarString  = 0xfd
	typeString     = 0xfe

	flagUnsigned = 0x80
)

var integerSizes = map[byte]int{typeTiny: 1, typeShort: 2, typeLong: 4, typeLongLong: 8}

// ParseUint32 returns the value of a parameter of COM_STMT_EXECUTE, given the two bytes of its type. It reports false
// unless that is a whole number in range.
func ParseUint32(kind, flags byte, value []byte) (uint32, bool) {
	d, text := newDecoder(value), ""
	switch kind {
	case typeTiny, typeShort, typeLong, typeLongLong:
		size := integerSizes[kind]
		n := d.Fixed(size)
		if negative := flags&flagUnsigned == 0 && n>>(8*size-1) != 0; !negative {
			text = strconv.FormatUint(n, 10)
		}
	case typeDouble:
		text = strconv.FormatFloat(math.Float64frombits(d.Fixed(8)), 'f', -1, 64)
	case typeVarchar, typeNewDecimal, typeBlob, typeVarString, typeString:
		text = string(d.Bytes(d.Number()))
	}
	n, err := strconv.ParseUint(text, 10, 32)
	return uint32(n), err == nil && !d.Short
}
