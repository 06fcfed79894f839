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

// Closed reports whether a binary log file ends with the event of a shutdown, or of a rotation to the file named next.
// Unlike InUse, it still shows a crash after the server has recovered.
func Closed(file io.ReaderAt, size int64, next string) bool {
	const rotatePosition = 8
	for kind, body := range map[EventType]int{StopEvent: 0, RotateEvent: rotatePosition + len(next)} {
		for _, trailer := range []int{0, ChecksumSize} {
			event := make([]byte, HeaderSize+body+trailer)
			if _, err := file.ReadAt(event, size-int64(len(event))); err != nil {
				continue
			}
			if h, err := ParseHeader(event); err == nil && h.Type == kind && int(h.Size) == len(event) && int64(h.End) == size {
				return true
			}
		}
	}
	return false
}
