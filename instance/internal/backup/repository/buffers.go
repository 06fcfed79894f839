package repository

import "sync"

// partBuffer holds a stored part of 16 MiB that did not compress. Pages that are never written use no memory.
const partBuffer = 17 << 20

// smallPart is the size below which clearing a new buffer costs more than the part.
const smallPart = 64 << 10

// buffers recycles the buffers of stored parts, so that memory does not grow with the number of parts. A sync.Pool
// would drop them at garbage collections, and their replacements would pile up until the next one.
type buffers struct {
	mu   sync.Mutex
	free [][]byte
}

// get returns a buffer for a part of about size bytes. A small part gets none, and is left to allocate what it needs.
func (b *buffers) get(size int64) []byte {
	if size < smallPart {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.free) == 0 {
		return make([]byte, 0, partBuffer)
	}
	last := b.free[len(b.free)-1]
	b.free = b.free[:len(b.free)-1]
	return last
}

func (b *buffers) put(buffer []byte) {
	if cap(buffer) < partBuffer {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.free = append(b.free, buffer[:0])
}
