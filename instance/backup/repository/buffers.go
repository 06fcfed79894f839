package repository

import (
	"cmp"
	"runtime"
	"sync"
)

// partBuffer holds a stored part of 16 MiB that did not compress. Pages that are never written use no memory.
const partBuffer = 17 << 20

// smallPart is the size below which clearing a new buffer costs more than the part.
const smallPart = 64 << 10

// collectEvery is the number of parts between two garbage collections. The buffers count as live heap, so the collector
// would otherwise wait until the small garbage of thousands of requests has reached their size.
const collectEvery = 32

// buffers recycles the buffers of parts, so that memory does not grow with the number of parts. A sync.Pool would drop
// them at garbage collections, and their replacements would pile up until the next one.
type buffers struct {
	// size is the capacity of each. Default: partBuffer.
	size int

	mu   sync.Mutex
	free [][]byte
	uses int
}

// get returns a buffer for a part of about size bytes. A small part gets none, and is left to allocate what it needs.
func (b *buffers) get(size int64) []byte {
	if size < smallPart {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.free) == 0 {
		return make([]byte, 0, cmp.Or(b.size, partBuffer))
	}
	last := b.free[len(b.free)-1]
	b.free = b.free[:len(b.free)-1]
	return last
}

func (b *buffers) put(buffer []byte) {
	if cap(buffer) < max(cmp.Or(b.size, partBuffer), smallPart) {
		return
	}
	b.mu.Lock()
	b.free, b.uses = append(b.free, buffer[:0]), b.uses+1
	collect := b.uses%collectEvery == 0
	b.mu.Unlock()
	if collect {
		runtime.GC()
	}
}
