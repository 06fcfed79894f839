package binlog

import "bytes"

// IsDDL reports whether the current transaction is a statement that defines or drops something, such as a table or an
// account. Call it before WriteTo. It is false for input that WriteTo will refuse.
func (s *Scanner) IsDDL() bool {
	const flagsAt, flagDDL = HeaderSize + 12, 32
	first, err := s.header()
	if err != nil || s.at != s.start {
		return false
	}
	head, _ := s.in.Peek(min(int(first.Size)+EndProbeSize, bufferSize))
	if first.Type == MariaDBGTIDEvent {
		return len(head) > flagsAt && head[flagsAt]&flagDDL != 0
	}
	// On MySQL, every other transaction begins with BEGIN or an XA statement, or is compressed.
	head = head[min(int(first.Size), len(head)):]
	second, err := ParseHeader(head)
	if err != nil || second.Type != QueryEvent {
		return false
	}
	_, statement, _ := SplitQuery(head[HeaderSize:min(int(second.Size), len(head))])
	return !bytes.HasPrefix(statement, []byte("BEGIN")) && !bytes.HasPrefix(statement, []byte("XA "))
}
