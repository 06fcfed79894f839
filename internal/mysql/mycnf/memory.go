package mycnf

const (
	mebibyte     = 1 << 20
	gibibyte     = 1 << 30
	smallestPool = 64 * mebibyte
	// unknownPool is the server's own default.
	unknownPool  = 128 * mebibyte
	poolChunk    = 128 * mebibyte
	maxInstances = 8
)

// LeastMemory is what a server of the target's flavor needs to start with default sizes, in bytes.
func (t Target) LeastMemory() uint64 { return t.Server.Dialect().Options.BaseMemory + smallestPool }

// bufferPool derives the InnoDB buffer pool's size in bytes and its number of instances from a memory limit. The size
// is half of what remains after fixedNeed. It is a multiple of the server's rounding unit, because the server would
// otherwise round it up, possibly far beyond the limit.
func bufferPool(limit, fixedNeed uint64) (size, instances uint64) {
	if limit == 0 {
		return unknownPool, 1
	}
	if limit < fixedNeed+2*smallestPool {
		return smallestPool, 1
	}
	size = (limit - fixedNeed) / 2
	if size < poolChunk {
		return size / mebibyte * mebibyte, 1
	}
	instances = min(max(size/gibibyte, 1), maxInstances)
	unit := instances * poolChunk
	return size / unit * unit, instances
}
