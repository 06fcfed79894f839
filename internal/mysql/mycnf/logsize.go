package mycnf

import (
	"cmp"
	"strconv"
)

const (
	// maxLogFile is the default and the maximum of max_binlog_size.
	maxLogFile = gibibyte
	// logFilesPerVolume keeps a file well below the few percent of a volume that one purge frees.
	logFilesPerVolume = 64
)

// LogFileSize is the size at which binary logs and relay logs rotate on a volume, in bytes. Only a closed file can be
// purged. A volume of 0 bytes is unknown, and gives the server's default.
func LogFileSize(volume uint64) uint64 {
	if volume == 0 {
		return maxLogFile
	}
	return min(max(volume/logFilesPerVolume/mebibyte, 1)*mebibyte, maxLogFile)
}

// LogSizeArgs returns the arguments that lower the default sizes of a rendered option file to LogFileSize. They are not
// in that file, so that neither a larger volume nor a new operator makes a running server outdated.
func LogSizeArgs(optionFile string, volume uint64) []string {
	all, limit := settings(nil, map[string]string{"": optionFile}), LogFileSize(volume)
	configured := func(option string) uint64 {
		_, value := lookup(all, option)
		n, _ := size(value)
		return n
	}
	var args []string
	if key, _ := lookup(all, "max_binlog_size"); key == "" && limit < maxLogFile {
		args = append(args, "--max-binlog-size="+strconv.FormatUint(limit, 10))
	}
	user, _ := split(optionFile)
	relay := cmp.Or(configured("max_relay_log_size"), configured("max_binlog_size"), maxLogFile)
	if limit < relay && !Sets(nil, map[string]string{"": user}, "max_relay_log_size") {
		args = append(args, "--max-relay-log-size="+strconv.FormatUint(limit, 10))
	}
	return args
}
