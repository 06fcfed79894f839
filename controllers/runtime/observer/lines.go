package observer

import (
	"bufio"
	"bytes"
	"errors"
	"sync"

	"cnmsql.co/operator/internal/protocol"
)

// A stream is idle nearly all the time, and a fleet has thousands. So an idle one keeps neither a buffer for a whole
// report nor a large stack.

// idleBuffer is the size of a stream's own buffer, in bytes.
const idleBuffer = 256

var lineBuffers = sync.Pool{New: func() any { return &bytes.Buffer{} }}

// nextLine waits for a line and passes it to use, which must not keep it. It returns io.EOF at the end of the stream.
func nextLine(stream *bufio.Reader, use func(line []byte) error) error {
	if _, err := stream.Peek(1); err != nil {
		return err
	}
	return onOwnStack(func() error {
		line := lineBuffers.Get().(*bytes.Buffer)
		defer lineBuffers.Put(line)
		for line.Reset(); line.Len() < protocol.MaxReport; {
			part, err := stream.ReadSlice('\n')
			line.Write(part)
			switch {
			case err == nil:
				return use(line.Bytes())
			case !errors.Is(err, bufio.ErrBufferFull):
				return err
			}
		}
		return bufio.ErrTooLong
	})
}

// onOwnStack runs f in a goroutine and waits for it. The stack that f grows is freed when it returns.
func onOwnStack(f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return <-done
}
