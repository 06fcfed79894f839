package mycnf

import "cnmsql.co/operator/internal/mysql/flavor"

// tightLimit is the memory limit below which the server's fixed buffers leave too little for one large row, in bytes.
const tightLimit = 2 * gibibyte

func isTight(limit uint64) bool { return limit > 0 && limit < tightLimit }

// MemoryArgs returns the arguments that shrink the server's fixed buffers under a tight memory limit, except those that
// the option file sets. They are not in that file, so that a new operator makes no running server outdated.
func MemoryArgs(d *flavor.Dialect, optionFile string, limit uint64) []string {
	if !isTight(limit) {
		return nil
	}
	var args []string
	for _, s := range d.Options.Lean {
		if !Sets(nil, map[string]string{"": optionFile}, identity(s.Name)) {
			args = append(args, "--"+s.Name+"="+s.Value)
		}
	}
	return args
}

// AllocatorVariables returns the environment variables that make the server return freed memory at once, if the limit
// is tight enough to be worth the page faults. Otherwise the server stays as large as its largest statements made it.
func AllocatorVariables(limit uint64) []string {
	if !isTight(limit) {
		return nil
	}
	return []string{
		// For tcmalloc, which Debian's build of MySQL uses.
		"TCMALLOC_AGGRESSIVE_DECOMMIT=true",
		// For glibc, which would raise these thresholds to 32 and 64 MiB, and keep that much in each arena.
		"MALLOC_MMAP_THRESHOLD_=1048576", "MALLOC_TRIM_THRESHOLD_=2097152",
	}
}
