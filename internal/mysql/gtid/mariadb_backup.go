package gtid

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
)

// mariaDBBackupFiles are the files in which mariadb-backup records a backup's position: the current name, and that of
// MariaDB 10.
var mariaDBBackupFiles = []string{"mariadb_backup_binlog_info", "xtrabackup_binlog_info"}

// MariaDBBackup returns the position of the mariadb-backup copy in dir. It is empty if the server had no transactions.
// If the file is missing, the error is fs.ErrNotExist, and the position must be read from a server that runs on the
// data.
func MariaDBBackup(dir fs.FS) (Set, error) {
	for _, name := range mariaDBBackupFiles {
		text, err := fs.ReadFile(dir, name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return Set{}, fmt.Errorf("reading the position of a backup: %w", err)
		}
		s, err := parseMariaDBBackup(string(text))
		if err != nil {
			return Set{}, fmt.Errorf("%s: %w", name, err)
		}
		return s, nil
	}
	return Set{}, fmt.Errorf("the backup has no file %s: %w", strings.Join(mariaDBBackupFiles, " or "), fs.ErrNotExist)
}

// parseMariaDBBackup parses lines with a binary log name, an offset and an optional MariaDB position. After a comma the
// position continues on the next line. The last entry wins.
func parseMariaDBBackup(text string) (Set, error) {
	found, position := false, ""
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0:
			continue
		case strings.HasSuffix(position, ","):
			position += strings.Join(fields, "")
			continue
		case len(fields) < 2:
			return Set{}, fmt.Errorf("%s names no offset in a binary log", excerpt(line))
		}
		if _, err := strconv.ParseUint(fields[1], 10, 64); err != nil {
			return Set{}, fmt.Errorf("%s: the offset in the binary log: %w", excerpt(line), err)
		}
		found, position = true, strings.Join(fields[2:], "")
	}
	if !found {
		return Set{}, errors.New("the file is empty")
	}
	return ParseMariaDB(position)
}
