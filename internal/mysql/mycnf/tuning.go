package mycnf

import (
	"slices"
	"strconv"
)

// Tuning is the input of the defaults of spec.mysql.tuning. The zero value adds none.
type Tuning struct {
	// V1 selects the set "v1". Its formulas must not change once it is released.
	V1 bool
	// V2 adds the read threads to V1.
	V2 bool
	// V3 adds max_connections to V2.
	V3 bool
	// MilliCPU is the larger of the CPU request and limit; 0 without either.
	MilliCPU uint64
	// InitialMilliCPU is what the Pod started with, so that a resize needs no restart.
	InitialMilliCPU uint64
	Volume          Volume
}

// Volume describes the data volume, in bytes. All fields are 0 if it is unknown.
type Volume struct {
	Size uint64 `json:"size"`
	Free uint64 `json:"free"`
	// Redo is the space that the redo log already takes.
	Redo uint64 `json:"redo"`
}

const (
	// Workers mostly wait for flushes, which they share through group commit. So even one CPU keeps many busy.
	minWorkers    = 16
	maxWorkers    = 64
	workersPerCPU = 4

	// This is MySQL's own formula, for the container's CPUs. Each thread takes 256 of the node's fs.aio-max-nr.
	minReadThreads        = 4
	maxReadThreads        = 64
	milliCPUPerReadThread = 2000

	// minConnections is the servers' own default. maxConnections bounds the number of threads.
	minConnections = 151
	maxConnections = 4000
	// connectionMemory allows for a session's stack and its network, sort and join buffers.
	connectionMemory = 4 * mebibyte

	redoStep = 128 * mebibyte
	// maxRedo bounds the time of crash recovery.
	maxRedo = 4 * gibibyte

	minIOCapacity = 200
	maxIOCapacity = 10000
	// The slowest SSD classes of the clouds give 3 IOPS per GiB. The bound is for file systems that report no real size.
	ioPerVolumeGiB = 3
	maxIOByVolume  = 2000
	// A busy MySQL server loads innodb_io_capacity pages a second. At this rate a quarter of the pool takes 128 s.
	ioPerPoolGiB = 128
	// From v3 on, the pool alone claims at most a third of a basic cloud volume's 3,000 IOPS. With the doublewrite buffer,
	// that is a quarter of its 125 MiB/s.
	maxIOByPool = 1000

	// directPool is the buffer pool size from which the server does without the page cache.
	directPool = gibibyte
)

// tuned is a default that is left out if the user sets it, or one of its rivals.
type tuned struct {
	setting
	rivals []string
}

func number(key string, value uint64, rivals ...string) tuned {
	return tuned{setting{key, strconv.FormatUint(value, 10)}, rivals}
}

func (in Input) tuning() []setting {
	if !in.Tuning.V1 {
		return nil
	}
	sets := func(option string) bool { return Sets(in.Parameters, in.AdditionalFiles, identity(option)) }
	var out []setting
	for _, t := range slices.Concat(in.applierTuning(), in.innoDBTuning(), in.connectionTuning()) {
		if !sets(t.key) && !slices.ContainsFunc(t.rivals, sets) {
			out = append(out, t.setting)
		}
	}
	return out
}

func (in Input) applierTuning() []tuned {
	own := in.Server.Tunables()
	workers := min(max(in.Tuning.MilliCPU/(1000/workersPerCPU), minWorkers), maxWorkers)
	for _, m := range []Memory{in.initialMemory(), in.Memory()} {
		if m.Limit == 0 {
			continue
		}
		// Further workers may take a quarter of the memory that is left for connections.
		spare := m.Limit - min(m.Limit, in.Server.Dialect().Options.BaseMemory)
		spare -= min(spare, m.Pool)
		workers = min(workers, own.DefaultWorkers+spare/4/own.WorkerMemory)
	}
	// Each flavor accepts replica_parallel_workers, in some spelling.
	out := []tuned{number(own.Workers, workers, "replica_parallel_workers")}
	// Only row events have a writeset.
	if own.LegacyDefaults && in.binlogFormat() == "ROW" {
		out = append(out, tuned{setting{"binlog_transaction_dependency_tracking", "WRITESET"}, []string{"transaction_write_set_extraction"}})
	}
	return out
}

func (in Input) innoDBTuning() []tuned {
	own, volume := in.Server.Tunables(), in.Tuning.Volume
	initial := in.initialMemory().Pool
	var out []tuned
	// The log keeps the space that it has, and grows only into a quarter of the free space. That is known only for the
	// start of the Pod.
	redo := min(initial/2, maxRedo, volume.Size/16, max(volume.Redo, volume.Free/4)) / redoStep * redoStep
	if own.Redo != "" && redo > own.DefaultRedo {
		out = append(out, number(own.Redo, redo, "innodb_dedicated_server", "innodb_log_file_size", "innodb_log_files_in_group"))
	}
	capacity := in.ioCapacity()
	out = append(out,
		number("innodb_io_capacity", capacity, "innodb_io_capacity_max"),
		number("innodb_io_capacity_max", max(2*capacity, own.DefaultIOCapacityMax), "innodb_io_capacity"))
	if in.Tuning.V2 && own.ReadThreadsFollowNode {
		threads := min(max(in.Tuning.InitialMilliCPU/milliCPUPerReadThread, minReadThreads), maxReadThreads)
		out = append(out, number("innodb_read_io_threads", threads))
	}
	if own.LegacyDefaults {
		out = append(out, tuned{setting: setting{"innodb_use_fdatasync", "ON"}})
		if initial >= directPool {
			out = append(out, tuned{setting{"innodb_flush_method", "O_DIRECT"}, []string{"innodb_dedicated_server"}})
		}
	}
	return out
}

// ioCapacity returns innodb_io_capacity. Kubernetes does not show a volume's speed, so its size stands for that.
func (in Input) ioCapacity() uint64 {
	byVolume := min(in.Tuning.Volume.Size/gibibyte*ioPerVolumeGiB, maxIOByVolume)
	byPool := min(in.poolSize()/(gibibyte/ioPerPoolGiB), maxIOCapacity)
	if in.Tuning.V3 {
		byPool = min(byPool, maxIOByPool)
	}
	return max(byVolume, byPool, minIOCapacity)
}

// connectionTuning gives sessions half of the memory above the server's fixed need, or what a larger buffer pool leaves.
func (in Input) connectionTuning() []tuned {
	limit := in.MemoryLimitBytes
	if !in.Tuning.V3 || limit == 0 {
		return nil
	}
	available := limit - min(limit, in.Server.Dialect().Options.BaseMemory)
	spare := available / 2
	// The Pod's first pool counts, so that a change of innodb_buffer_pool_size needs no restart.
	if m := in.initialMemory(); !m.Derived {
		spare = min(spare, available-min(available, m.Pool))
	}
	return []tuned{number("max_connections", min(max(spare/connectionMemory, minConnections), maxConnections))}
}

// poolSize is the user's buffer pool size, or else the derived one.
func (in Input) poolSize() uint64 {
	_, value := lookup(settings(in.Parameters, in.AdditionalFiles), "innodb_buffer_pool_size")
	if n, ok := size(value); ok {
		return n
	}
	n, _ := in.derivedPool()
	return n
}
