package binlog

import "io"

// InUse reports whether the server had not closed a binary log file, which makes it run crash recovery. It is false for
// an encrypted file, and for one whose first event is missing.
func InUse(file io.Reader) (bool, error) {
	head, err := io.ReadAll(io.LimitReader(file, int64(len(Magic)+HeaderSize)))
	if len(head) < len(Magic) || string(head[:len(Magic)]) != Magic {
		return false, err
	}
	h, malformed := ParseHeader(head[len(Magic):])
	return malformed == nil && h.Flags&flagInUse != 0, err
}
