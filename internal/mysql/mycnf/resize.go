package mycnf

import "cmp"

// Memory is what the memory-dependent defaults are derived from, in bytes.
type Memory struct {
	// Limit is 0 if there is none.
	Limit uint64 `json:"limit"`
	Pool  uint64 `json:"pool"`
	// Derived is true if the user has not set the pool's size.
	Derived bool `json:"derived,omitempty"`
}

// Memory returns the memory limit, and the user's or the derived buffer pool size.
func (in Input) Memory() Memory {
	return Memory{Limit: in.MemoryLimitBytes, Pool: in.poolSize(), Derived: !Sets(in.Parameters, in.AdditionalFiles, "innodb_buffer_pool_size")}
}

func (in Input) initialMemory() Memory { return cmp.Or(in.InitialMemory, in.Memory()) }

// derivedPool is the default size of the buffer pool and its number of instances. A running server cannot change that
// number, so a resized Pod keeps it, unless rounding down for it would cost more than a quarter of the pool.
func (in Input) derivedPool() (size, instances uint64) {
	own := in.Server.Dialect().Options
	size, instances = bufferPool(in.MemoryLimitBytes, own.BaseMemory)
	if in.InitialMemory == (Memory{}) || !own.PoolInstances {
		return size, instances
	}
	_, initial := bufferPool(in.InitialMemory.Limit, own.BaseMemory)
	rounded := size - size%(initial*poolChunk)
	// MySQL does not divide a pool of less than 1 GiB.
	if rounded < size-size/4 || initial > 1 && rounded < gibibyte {
		return size, instances
	}
	return rounded, initial
}

// keptPoolInstances is the number of instances for a pool size that the user has set after the Pod started with a derived
// one. It is 0 if that is not the case, or if the size does not suit that number.
func (in Input) keptPoolInstances() uint64 {
	own := in.Server.Dialect().Options
	if !in.InitialMemory.Derived || !own.PoolInstances {
		return 0
	}
	_, initial := bufferPool(in.InitialMemory.Limit, own.BaseMemory)
	if size := in.poolSize(); size%(initial*poolChunk) != 0 || initial > 1 && size < gibibyte {
		return 0
	}
	return initial
}
