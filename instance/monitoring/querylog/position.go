package querylog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"

	"cnmsql.co/operator/internal/protocol"
)

// position is how far the slow query log has been read. It is stored with a fixed size and overwritten in place, which
// also works on a full volume. It is not synced, and neither is the log.
type position struct {
	Inode  uint64
	Offset int64
	// Dropped has not been reported yet.
	Dropped protocol.DroppedQueries
	// Database is the last one that an entry named, padded with zeros.
	Database [192]byte
}

func (p *position) database() []byte { return bytes.TrimRight(p.Database[:], "\x00") }

func (p *position) setDatabase(name []byte) { clear(p.Database[copy(p.Database[:], name):]) }

// loadPosition returns the zero position if none can be read.
func loadPosition(path string) (p position) {
	stored, err := os.ReadFile(path)
	if err == nil {
		_, err = binary.Decode(stored, binary.LittleEndian, &p)
	}
	if err != nil || p.Offset < 0 {
		return position{}
	}
	return p
}

func (p *position) store(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(binary.Write(f, binary.LittleEndian, p), f.Close())
}
