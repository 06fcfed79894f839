package flashback

import (
	"encoding/binary"
	"fmt"
	"os"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/packet"
)

// blockSize is how many bytes of row images make one block, and so one statement.
const blockSize = 256 << 10

// spool is the file that keeps the changes of all tables.
type spool struct {
	file *os.File
	size int64
}

// newSpool creates a file without a name, so that no exit leaves rows behind.
func newSpool(dir string) (*spool, error) {
	f, err := os.CreateTemp(dir, "undo")
	if err != nil {
		return nil, fmt.Errorf("creating a file for the rows: %w", err)
	}
	return &spool{file: f}, os.Remove(f.Name())
}

// block is consecutive changes of one table in the spool. first is the number of its first change, from 0.
type block struct {
	offset, first int64
	size          int
}

// changeLog is the changes of one table, in their order.
type changeLog struct {
	spool  *spool
	blocks []block
	// open are the changes that are in no block yet. count numbers all changes, and stored those in blocks.
	open          []byte
	count, stored int64
}

func (l *changeLog) add(c binlog.Change) {
	for _, image := range []binlog.Image{c.Before, c.After} {
		l.open = append(binary.LittleEndian.AppendUint32(l.open, uint32(len(image))), image...) // #nosec G115 -- an event's size has 32 bits
	}
	l.count++
}

// flush writes the open changes as a block, if they have at least a size.
func (l *changeLog) flush(atLeast int) error {
	if len(l.open) < atLeast {
		return nil
	}
	if _, err := l.spool.file.Write(l.open); err != nil {
		return fmt.Errorf("storing the rows in the Job's emptyDir: %w", err)
	}
	l.blocks = append(l.blocks, block{offset: l.spool.size, first: l.stored, size: len(l.open)})
	l.spool.size += int64(len(l.open))
	l.open, l.stored = nil, l.count
	return nil
}

// read returns the changes of a block.
func (l *changeLog) read(b block) (changes []binlog.Change, err error) {
	d := packet.Decoder{Rest: make([]byte, b.size)}
	if _, err := l.spool.file.ReadAt(d.Rest, b.offset); err != nil {
		return nil, fmt.Errorf("reading the stored rows: %w", err)
	}
	image := func() binlog.Image {
		if size := d.Fixed(4); size > 0 {
			return d.Bytes(size)
		}
		return nil
	}
	for len(d.Rest) > 0 {
		changes = append(changes, binlog.Change{Before: image(), After: image()})
	}
	return changes, nil
}
