package archiver

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// The response to a protocol.BinlogRequest is a series of chunks. Each is its format.Chunk on one line of JSON, without
// writer and number, followed by DataSize bytes of events.

// maxHeaderLine bounds that line, in bytes.
const maxHeaderLine = 1 << 20

// Export writes those of the wanted transactions that the server has executed and the files in dir hold.
func Export(out io.Writer, dir string, s Server, want gtid.Set) error {
	if want = want.Intersect(s.Executed).Minus(s.Purged); want.IsEmpty() {
		return nil
	}
	headers := json.NewEncoder(out)
	_, err := (&Log{Dir: dir}).cut(s, want, make([]byte, 0, chunkSize), func(c format.Chunk, events []byte) error {
		c.DataSize, c.Mark, c.Origins = int64(len(events)), nil, s.Origins
		if err := headers.Encode(c); err != nil {
			return err
		}
		_, err := out.Write(events)
		return err
	})
	return err
}

// receive emits the chunks of a peer's answer. It accepts only wanted transactions, and each only once.
func receive(answer io.Reader, want gtid.Set, buffer []byte, emit emitter) error {
	in := bufio.NewReaderSize(answer, maxHeaderLine)
	var unfinished gtid.Set
	for {
		line, err := in.ReadSlice('\n')
		if errors.Is(err, io.EOF) && len(line) == 0 {
			return nil
		}
		var c format.Chunk
		if err == nil {
			err = json.Unmarshal(line, &c)
		}
		if err != nil {
			return fmt.Errorf("reading a chunk header: %w", err)
		}
		holds := c.GTIDs.Union(c.Partial)
		if holds.IsEmpty() || !want.Contains(holds) || c.Continued && !holds.Equal(unfinished) {
			return fmt.Errorf("received transactions %q out of order or without a request", holds)
		}
		if c.DataSize < 1 || c.DataSize > int64(cap(buffer)) {
			return fmt.Errorf("received a chunk of %d bytes, expected 1 to %d", c.DataSize, cap(buffer))
		}
		events := buffer[:c.DataSize]
		if _, err := io.ReadFull(in, events); err != nil {
			return fmt.Errorf("reading a chunk: %w", err)
		}
		if err := emit(c, events); err != nil {
			return err
		}
		want, unfinished = want.Minus(c.GTIDs), c.Partial
	}
}
