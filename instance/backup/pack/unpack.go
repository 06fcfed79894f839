package pack

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding"
	"errors"
	"fmt"
	"hash"
	"iter"
	"os"
	"path/filepath"

	"cnmsql.co/operator/internal/protocol"
)

// Source yields the parts of a backup in order, from a number on. A part is valid until the next one is requested.
type Source func(ctx context.Context, from int) iter.Seq2[[]byte, error]

// Cursor is how far a backup is unpacked. The zero value is its start.
type Cursor struct {
	// Part and Record are the next record, BasePart the first part of the base that is still needed.
	Part     int `json:"part"`
	Record   int `json:"record,omitempty"`
	BasePart int `json:"basePart,omitempty"`
	// Size is the sum of the sizes of the files that were begun.
	Size int64 `json:"size"`
	// Sum is the state of the current file's SHA-256 after Offset bytes. Only a differential backup has it.
	Sum    []byte `json:"sum,omitempty"`
	Offset int64  `json:"offset,omitempty"`
}

// Backup is what is unpacked.
type Backup struct {
	// Base is nil for a full backup.
	Parts, Base Source
	// From is a Cursor that an earlier run on the same directory has reached.
	From Cursor
	// Reached is called between parts, when everything before the cursor is written. It may be nil.
	Reached func(Cursor) error
	// WriteBack is for a caller that will sync. The disk then works during the download, instead of taking turns with it.
	WriteBack bool
}

// Unpack writes the files into a directory, and returns the sum of their sizes. Without From, the directory must be
// empty. It does not sync.
func (b Backup) Unpack(ctx context.Context, dir string) (int64, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return 0, fmt.Errorf("opening the data directory: %w", err)
	}
	defer func() { _ = root.Close() }()
	out := &directory{root: root, writeBack: b.WriteBack}
	size, err := b.run(ctx, out.write)
	return size, errors.Join(err, out.close())
}

// Check is Unpack without writing anything.
func (b Backup) Check(ctx context.Context) (int64, error) {
	return b.run(ctx, func(record, []byte) error { return nil })
}

// unpacker merges the records of a backup with those of its base.
type unpacker struct {
	at      Cursor
	reached func(Cursor) error
	write   func(record, []byte) error
	// base is nil for a full backup, and sum between files.
	base *stream
	sum  fileSum
}

// fileSum is a hash whose state can be saved.
type fileSum interface {
	hash.Hash
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

func newFileSum() fileSum {
	sum, _ := sha256.New().(fileSum) // The package documents that.
	return sum
}

func (b Backup) run(ctx context.Context, write func(record, []byte) error) (int64, error) {
	u := &unpacker{at: b.From, reached: b.Reached, write: write}
	if b.Base != nil {
		u.base = newStream(kindData, b.Base(ctx, u.at.BasePart), u.at.BasePart)
		u.base.entering = u.report
		defer u.base.stop()
	}
	if u.at.Sum != nil {
		u.sum = newFileSum()
		if err := u.sum.UnmarshalBinary(u.at.Sum); err != nil {
			return 0, protocol.Failf(protocol.CauseChecksumMismatch, "reading the saved checksum: %v", err)
		}
	}
	for part, err := range b.Parts(ctx, u.at.Part) {
		if err != nil {
			return 0, err
		}
		if err := u.part(part); err != nil {
			return 0, fmt.Errorf("unpacking part %d: %w", u.at.Part, err)
		}
		u.at.Part, u.at.Record = u.at.Part+1, 0
		if err := u.report(); err != nil {
			return 0, err
		}
	}
	if u.sum != nil {
		return 0, damaged("its last file has no SHA-256")
	}
	return u.at.Size, nil
}

func (u *unpacker) report() (err error) {
	if u.reached == nil {
		return nil
	}
	if u.at.Sum = nil; u.sum != nil {
		if u.at.Sum, err = u.sum.MarshalBinary(); err != nil {
			return err
		}
	}
	if u.base != nil {
		u.at.BasePart = u.base.resumeAt()
	}
	return u.reached(u.at)
}

func (u *unpacker) part(part []byte) error {
	for n := 0; len(part) > 0; n++ {
		r, data, rest, err := cutRecord(part)
		if err == nil && n >= u.at.Record {
			u.at.Record = n
			err = u.record(r, data)
		}
		if err != nil {
			return err
		}
		part = rest
	}
	return nil
}

func (u *unpacker) record(r record, data []byte) error {
	inFile := r.kind != kindDirectory && r.kind != kindFile
	switch {
	case r.kind == kindHashes, u.base == nil && inFile && r.kind != kindData, u.base != nil && inFile != (u.sum != nil):
		return damaged("a record of the file %.200q is out of place", r.path)
	case r.kind == kindSame:
		return u.copyBase(r)
	case r.kind == kindSum:
		return u.verify(r, data)
	case r.kind == kindFile:
		if u.at.Size, u.at.Offset = u.at.Size+r.size, 0; u.base != nil {
			u.sum = newFileSum()
		}
	}
	return u.put(r, data)
}

// put writes a record, and adds its data to the file's checksum.
func (u *unpacker) put(r record, data []byte) error {
	if u.sum != nil {
		u.skipHole(r.offset)
		u.sum.Write(data)
		u.at.Offset += int64(len(data))
	}
	return u.write(r, data)
}

// skipHole adds zeros to the checksum up to an offset.
func (u *unpacker) skipHole(to int64) {
	for u.at.Offset < to {
		n := min(to-u.at.Offset, blockSize)
		u.sum.Write(zeros[:n])
		u.at.Offset += n
	}
}

// copyBase writes what the base has in a range. A resumed run has a part of the range already.
func (u *unpacker) copyBase(same record) error {
	for from := max(same.offset, u.at.Offset); from < same.end(); from = u.at.Offset {
		found, err := u.base.seek(same.path, from)
		r := u.base.current
		if err != nil || !found || r.offset >= same.end() {
			return err
		}
		from = max(from, r.offset)
		data := u.base.data[from-r.offset : min(r.end(), same.end())-r.offset]
		if err := u.put(record{kind: kindData, path: same.path, offset: from}, data); err != nil {
			return err
		}
	}
	return nil
}

func (u *unpacker) verify(file record, want []byte) error {
	u.skipHole(file.size)
	if !bytes.Equal(u.sum.Sum(nil), want) {
		return protocol.Failf(protocol.CauseChecksumMismatch,
			"the file %.200q does not have its recorded SHA-256 after it was merged with the full backup; use another backup", file.path)
	}
	u.sum = nil
	return nil
}

// directory writes records, and keeps the last file open.
type directory struct {
	root      *os.Root
	path      string
	file      *os.File
	writeBack bool
}

func (d *directory) write(r record, data []byte) (err error) {
	if r.kind == kindDirectory {
		return d.root.MkdirAll(r.path, 0o750)
	}
	if d.file == nil || d.path != r.path {
		if err := errors.Join(d.close(), d.root.MkdirAll(filepath.Dir(r.path), 0o750)); err != nil {
			return err
		}
		if d.file, err = d.root.OpenFile(r.path, os.O_WRONLY|os.O_CREATE, 0o640); err != nil {
			return err
		}
		d.path = r.path
	}
	if r.kind == kindFile {
		return d.file.Truncate(r.size)
	}
	_, err = d.file.WriteAt(data, r.offset)
	// The kernel merges small writes better if they are left to it.
	if d.writeBack && len(data) >= blockSize {
		startWriteBack(d.file, r.offset, int64(len(data)))
	}
	return err
}

func (d *directory) close() error {
	f := d.file
	if d.file = nil; f == nil {
		return nil
	}
	return f.Close()
}
