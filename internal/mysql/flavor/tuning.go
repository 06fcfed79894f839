package flavor

// Tunables names the options that spec.mysql.tuning may set on a server, and the server's own defaults for them.
type Tunables struct {
	// Workers is the option for the number of applier workers. DefaultWorkers is its default, and WorkerMemory what each
	// further worker needs, in bytes.
	Workers                      string
	DefaultWorkers, WorkerMemory uint64
	// Redo is the option for the total size of the redo log; empty if there is none. DefaultRedo is in bytes.
	// RedoFiles matches the log's files in the data directory.
	Redo, RedoFiles string
	DefaultRedo     uint64
	// DefaultIOCapacityMax is the default of innodb_io_capacity_max.
	DefaultIOCapacityMax uint64
	// LegacyDefaults: writeset dependency tracking, O_DIRECT and fdatasync are off unless they are configured.
	LegacyDefaults bool
	// ReadThreadsFollowNode: innodb_read_io_threads defaults to half of the node's CPUs, whatever the container has.
	ReadThreadsFollowNode bool
}

// Tunables returns the server's tuning options.
func (s Server) Tunables() Tunables {
	if s.Flavor == MariaDB {
		return Tunables{
			Workers: "slave_parallel_threads", WorkerMemory: 4 << 20,
			Redo: "innodb_log_file_size", RedoFiles: "ib_logfile0", DefaultRedo: 96 << 20, DefaultIOCapacityMax: 2000,
		}
	}
	t := Tunables{
		Workers: "replica_parallel_workers", DefaultWorkers: 4, WorkerMemory: 12 << 20,
		Redo: "innodb_redo_log_capacity", RedoFiles: "#innodb_redo/*", DefaultRedo: 100 << 20, DefaultIOCapacityMax: 20000,
		ReadThreadsFollowNode: s.Version.Compare(v84) >= 0,
	}
	if s.Version.Compare(v84) < 0 {
		t.DefaultIOCapacityMax, t.LegacyDefaults = 2000, true
	}
	if s.Version.Compare(Version{8, 0, 30}) < 0 {
		t.Redo = ""
	}
	return t
}

// The buffer pool dump, which is the same in every flavor.
const (
	// BufferPoolFile is the dump's default name in the data directory.
	BufferPoolFile       = "ib_buffer_pool"
	BufferPoolLoadStatus = "SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_load_status'"
	// BufferPoolDumpWanted returns 0 or 1.
	BufferPoolDumpWanted = "SELECT @@global.innodb_buffer_pool_dump_at_shutdown + 0"
	// DumpBufferPool starts a dump in the background.
	DumpBufferPool = "SET GLOBAL innodb_buffer_pool_dump_now = ON"
)
