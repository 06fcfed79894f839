package binlog

// FindTransaction returns the index of the first whole GTID event in a block, or -1. The block was read at an offset of
// a binary log file, which may lie inside an event.
func FindTransaction(block []byte, offset int64, checksummed bool) int {
	for i := range len(block) - HeaderSize {
		if EventType(block[i+typeOffset]).IsGTID() && beginsTransaction(block[i:], offset+int64(i), checksummed) {
			return i
		}
	}
	return -1
}

// beginsTransaction reports whether data begins with a valid GTID event that states this offset as its own. A row that
// contains a copy of a binary log does not pass.
func beginsTransaction(data []byte, offset int64, checksummed bool) bool {
	h, err := ParseHeader(data)
	if err != nil || int64(h.Size) > int64(len(data)) || h.End != uint32(offset)+h.Size { // #nosec G115 -- End wraps too
		return false
	}
	if h.Type == MariaDBGTIDEvent {
		_, err = ParseMariaDBGTID(data[:h.Size], checksummed)
	} else {
		_, err = ParseGTID(data[:h.Size], checksummed)
	}
	return err == nil
}
