package format

import (
	"fmt"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/text/shortlist"
)

// LogicalPrefix holds the logical backups. No catalog, plan or check of the archive reads it.
const LogicalPrefix = "logical/"

// LogicalFile names a file of a logical backup.
type LogicalFile string

// The files. The mysql client can run the scripts in the order of their names.
const (
	SchemaScript LogicalFile = "1-schema.sql"
	RowScript    LogicalFile = "2-rows.sql"
	ObjectScript LogicalFile = "3-objects.sql"
	// ContentsFile describes the scripts for an import.
	ContentsFile LogicalFile = "contents.json"
)

// Logical is logical/<ID>/manifest.json. It is written last and makes the backup exist. It is not encrypted, so it names
// no database.
type Logical struct {
	Format int    `json:"format"`
	ID     string `json:"id"`
	// Name is the Backup object's, Instance the donor.
	Name     string `json:"name"`
	Instance string `json:"instance"`
	Server   Server `json:"server"`
	// GTIDs are the transactions that the backup reflects. On MariaDB it is a position.
	GTIDs        gtid.Set  `json:"gtids"`
	ConsistentAt time.Time `json:"consistentAt"`
	// DataSize is the size of the files, Size that of the stored parts, in bytes.
	DataSize int64 `json:"dataSize"`
	Size     int64 `json:"size"`
	// Files are cut into parts of PartSize bytes, without regard to statements.
	Files     map[LogicalFile][]Part `json:"files"`
	PartSize  int64                  `json:"partSize"`
	Recipient string                 `json:"recipient"`
}

// LogicalDir is the prefix of a logical backup's objects.
func LogicalDir(id string) string { return LogicalPrefix + id + "/" }

// LogicalManifestKey is the key of a logical backup's manifest.
func LogicalManifestKey(id string) string { return LogicalDir(id) + "manifest.json" }

// LogicalPartKey is the key of part n of a file, counted from 0.
func LogicalPartKey(id string, file LogicalFile, n int) string {
	return fmt.Sprintf("%s%s.%06d.part", LogicalDir(id), file, n)
}

// ExpireLogical applies retention to the usable logical backups, given oldest first. A backup expires once it is older
// than the retention and has a successor. keptFrom is the time of the oldest one that has not expired, and deleteBefore
// that of the oldest one that did not expire more than Grace ago. Both are zero if all backups are kept.
func ExpireLogical(usable []Logical, retention time.Duration, now time.Time) (keptFrom, deleteBefore time.Time) {
	if retention == 0 || len(usable) == 0 {
		return keptFrom, deleteBefore
	}
	oldestKept := func(at time.Time) time.Time {
		n := 0
		for n+1 < len(usable) && usable[n].ConsistentAt.Before(at.Add(-retention)) && !usable[n+1].ConsistentAt.After(at) {
			n++
		}
		return usable[n].ConsistentAt
	}
	return oldestKept(now), oldestKept(now.Add(-Grace))
}

// Summary joins the first warnings for a status, and counts the rest.
func Summary(warnings []string) string {
	const most = 6
	cut := make([]string, len(warnings))
	for n, warning := range warnings {
		cut[n] = fmt.Sprintf("%.400s", warning)
	}
	return shortlist.Join(cut, most, "; ", "; and %d more in the log")
}
