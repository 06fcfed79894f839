package format

import (
	"cmp"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The versions of the store's documents. A reader refuses a document of any other version.
const (
	Format = 1
	// FormatReused is the version of archive.json and the index once a GTID has named two transactions in the archive.
	// A reader of Format would confuse the two and prune earlier histories, so it must refuse the archive.
	FormatReused = 2
	// FormatBases is the version of a manifest that is not a plain full backup, and of its archive's archive.json. An
	// older reader would expire the full backup and the binary logs that such a backup needs, so it must refuse the
	// archive. It includes FormatReused.
	FormatBases = 3
)

// Unencrypted is the Recipient of an object without encryption.
const Unencrypted = "none"

// Info is archive.json: which Cluster an archive belongs to.
type Info struct {
	Format    int    `json:"format"`
	ID        string `json:"id"`
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	// Parent is the archive that the Cluster was recovered from.
	Parent string `json:"parent,omitempty"`
	// CreatedAt is absent in archives of earlier versions.
	CreatedAt time.Time `json:"createdAt,omitzero"`
	// ParentEnd is the GTID set or position that it was recovered to. Older archives lack it.
	ParentEnd string `json:"parentEnd,omitempty"`
	// ParentBackup is the base backup that the recovery began with. Older archives lack it.
	ParentBackup string `json:"parentBackup,omitempty"`
	// Adopted is the archive of the Cluster whose volumes it took over, if any.
	Adopted string `json:"adopted,omitempty"`
	// AdoptedEarlier are the archives of the Clusters that had those volumes before, newest first. They bridge one that
	// was deleted or never written. Older archives lack it.
	AdoptedEarlier []string `json:"adoptedEarlier,omitempty"`
}

// Predecessor returns the archive whose history this one continues, by an adoption or a recovery; "" if there is none.
func (i Info) Predecessor() string { return cmp.Or(i.Adopted, i.Parent) }

// The Method of a data directory that was copied by the clone plugin, and of one that mariadb-backup copied and prepared.
const (
	MethodClone         = "clone"
	MethodMariaDBBackup = "mariadb-backup"
)

// Manifest is base/<ID>/manifest.json. It is written last and makes the backup exist.
type Manifest struct {
	Format int    `json:"format"`
	ID     string `json:"id"`
	// Name is the Backup object's, Instance the donor.
	Name     string `json:"name"`
	Instance string `json:"instance"`
	Method   string `json:"method"`
	Server   Server `json:"server"`
	// GTIDs is exactly what the backup holds, without the heartbeat. On MariaDB it is stored as a position, and
	// Timeline is the one that the donor followed. A Catalog moves it to Position and puts the named set here.
	GTIDs    gtid.Set     `json:"gtids"`
	Timeline LineTimeline `json:"timeline,omitempty"`
	Position gtid.Set     `json:"-"`
	// ConsistentAt is when the copy ended: no transaction in it was committed later.
	StartedAt    time.Time `json:"startedAt"`
	ConsistentAt time.Time `json:"consistentAt"`
	// DonorChosenAt is set for a replication group. It orders the backup and the group's recoveries by one clock.
	DonorChosenAt time.Time `json:"donorChosenAt,omitzero"`
	// Origins are the primary's when the backup began. Earlier versions, groups and replica clusters leave them out.
	Origins *protocol.Origins `json:"origins,omitempty"`
	// DataSize is the size of the restored files, Size that of the stored parts, in bytes.
	DataSize int64 `json:"dataSize"`
	Size     int64 `json:"size"`
	// Parts hold the files: part n is the object base/<ID>/<n>.part, counted from 0.
	Parts []Part `json:"parts,omitempty"`
	// Snapshot is the VolumeSnapshot that holds the files instead, with MethodVolumeSnapshot.
	Snapshot string `json:"snapshot,omitempty"`
	// Checksums is one more part, numbered after the others, with a checksum per table.
	Checksums *Part `json:"checksums,omitempty"`
	// Recipient names the key that encrypted the parts. It is absent in backups of earlier versions.
	Recipient string `json:"recipient,omitempty"`
	// Hashes are the pieces of a full backup's list of page hashes. Backups of earlier versions have none.
	Hashes []Part `json:"hashes,omitempty"`
	// Base is set for a differential backup. Its Parts then hold only the pages that differ from Base.
	Base *Base `json:"base,omitempty"`
	// FullBecause is why a full backup was stored instead of a differential one.
	FullBecause string `json:"fullBecause,omitempty"`

	// PartCount replaces Parts in a Catalog.
	PartCount int `json:"-"`
	// Fault is why this reader cannot restore the backup. It depends on the reader's key and server, so it is not stored.
	Fault *protocol.Failure `json:"-"`
	// Settings are the server variables that replay depends on and the binary log does not record, by name. Older backups
	// have none.
	Settings map[string]string `json:"settings,omitempty"`
	// NotCopied is the warning about tables whose rows the backup lacks. Older backups have none.
	NotCopied string `json:"notCopied,omitempty"`
}

// Version is the format that a reader needs for the backup and its archive.
func (m Manifest) Version() int {
	if m.Base != nil || m.Method != MethodClone && m.Method != MethodMariaDBBackup {
		return FormatBases
	}
	return Format
}

// Base is the full backup that a differential one needs. Both have the same Recipient.
type Base struct {
	ID string `json:"id"`
	// PartCount and Size let a listing show that the full backup is complete.
	PartCount int   `json:"partCount"`
	Size      int64 `json:"size"`
	// Parts are set only in a Plan.
	Parts []Part `json:"-"`
}

// Server is what a data directory depends on.
type Server struct {
	Flavor  string `json:"flavor"`
	Version string `json:"version"`
	// Options are those that cannot change after initialization, by name.
	Options map[string]string `json:"options,omitempty"`
}

// Part describes a compressed and possibly encrypted object, as stored.
type Part struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// Writer identifies one archiver run. Writers never share a key. They are ordered by term, then generation.
type Writer struct {
	Term       int64 `json:"term"`
	Generation int64 `json:"generation"`
}

// Chunk is the header of binlog/<writer>/<n>.chunk. The body is binary log events: whole transactions that follow each
// other in one source file, with only heartbeat writes left out between them. A transaction that is larger than a
// chunk is cut at arbitrary bytes into consecutive chunks of its own, and counts with the last of them.
type Chunk struct {
	Format int    `json:"format"`
	Writer Writer `json:"writer"`
	// Number counts the writer's chunks from 1. Unconfirmed is how many of those right before this one were still being
	// uploaded, so that a crash can leave them absent. All earlier ones were stored.
	Number      int64 `json:"number"`
	Unconfirmed int64 `json:"unconfirmed,omitempty"`
	// Before is everything that the source had logged before the first transaction. GTIDs are the transactions that end
	// in this chunk. Partial is the transaction that continues in the next chunk; GTIDs is then empty.
	Before  gtid.Set `json:"before"`
	GTIDs   gtid.Set `json:"gtids"`
	Partial gtid.Set `json:"partial,omitzero"`
	// Continued reports that the body begins inside a transaction.
	Continued bool `json:"continued,omitempty"`
	// FirstCommit and LastCommit are the earliest and the latest original commit time of its transactions. MariaDB logs
	// none: there they are the outer bounds of Seen or, in chunks of earlier versions, the events' timestamps.
	FirstCommit time.Time `json:"firstCommit"`
	LastCommit  time.Time `json:"lastCommit"`
	Seen        []Seen    `json:"seen,omitempty"`
	// Until is a time up to which the history has no transaction besides Before and GTIDs. It may be zero.
	Until time.Time `json:"until,omitzero"`
	// Source names the file that the events came from, as <server UUID>/<file name>. Logical clocks restart with each.
	Source string `json:"source"`
	// Description is that file's format description event.
	Description []byte `json:"description"`
	// Defaults are those of the primary at the upload. They are absent in chunks of earlier versions.
	Defaults TableDefaults `json:"defaults,omitzero"`
	// DataSize is the size of the events, Body describes them as stored.
	DataSize int64 `json:"dataSize"`
	Body     Part  `json:"body"`
	// Recipient names the key that encrypted the body. It is absent in chunks of earlier versions.
	Recipient string `json:"recipient,omitempty"`
	// Mark is the end of the chunk in the writer's own binary log.
	Mark *Mark `json:"mark,omitempty"`
	// Origins are those of a peer that supplies the chunk. They are not stored.
	Origins *protocol.Origins `json:"origins,omitempty"`
	// Position is set by a MariaDB replica cluster, whose names lack the server: it has the last GTID of each domain.
	Position gtid.Set `json:"position,omitzero"`
}

// Seen bounds the commit times of a chunk's transactions, from the one with the index From up to the next entry's.
type Seen struct {
	From int `json:"from"`
	// They were committed no earlier than After and no later than By.
	After time.Time `json:"after"`
	By    time.Time `json:"by"`
}

// Mark identifies a place in one server's binary log by its content. A server whose log no longer has that place does
// not continue the archive, whatever its GTIDs say.
type Mark struct {
	// Source is as in Chunk. SHA256 covers the file's description and the last bytes before Offset.
	Source string `json:"source"`
	Offset int64  `json:"offset"`
	SHA256 string `json:"sha256"`
	// Logged is the history up to there. A chunk's header leaves it out.
	Logged gtid.Set `json:"logged,omitzero"`
}

// Span summarizes the chunks First to Last of one writer. Each begins where the one before it ends, and the span
// begins and ends between transactions.
type Span struct {
	Writer      Writer    `json:"writer"`
	First       int64     `json:"first"`
	Last        int64     `json:"last"`
	Before      gtid.Set  `json:"before"`
	GTIDs       gtid.Set  `json:"gtids"`
	FirstCommit time.Time `json:"firstCommit"`
	LastCommit  time.Time `json:"lastCommit"`
	Until       time.Time `json:"until,omitzero"`
	DataSize    int64     `json:"dataSize"`
	Recipient   string    `json:"recipient,omitempty"`
	// Dead are transactions at the end of the chunks that are no part of the span: they were disowned, and their GTIDs
	// have since been used again.
	Dead gtid.Set `json:"dead,omitzero"`
	// Unobserved is a time range in which the bounds of MariaDB's commit times are too wide for a target.
	Unobserved protocol.Window `json:"unobserved,omitzero"`
	// Position is as in Chunk.
	Position gtid.Set `json:"position,omitzero"`

	// Fault is why this reader cannot read the chunks. It is not stored.
	Fault *protocol.Failure `json:"-"`
}

// Index is index/<writer>.json. Only the highest writer's counts. It may lag behind that writer's chunks: a reader
// continues with chunk Next, up to the first absent number.
type Index struct {
	Format int    `json:"format"`
	Writer Writer `json:"writer"`
	Next   int64  `json:"next"`
	// Spans are in the order in which they were written, those of earlier writers included.
	Spans []Span `json:"spans"`
	// Disowned are stored transactions that the primary has not executed: dead branches.
	Disowned gtid.Set `json:"disowned,omitzero"`
	// Missing are transactions that the primary has executed and no instance could supply.
	Missing gtid.Set `json:"missing,omitzero"`
	// Until is a time up to which every transaction is in a span, precedes one, is in a base backup or is Missing.
	Until time.Time `json:"until,omitzero"`
	// Timeline names MariaDB's transactions in all sets of the archive. It only grows, unlike the Cluster's.
	Timeline LineTimeline `json:"timeline,omitempty"`
	// Group is set if the transactions are those of a replication group.
	Group *Group `json:"group,omitempty"`
	// Mark is the last archived place in the writer's binary log.
	Mark *Mark `json:"mark,omitempty"`
	// BaseEnd is the last transaction that every usable base backup holds, if no chunk has it. It is for MySQL without a
	// group. Earlier versions leave it out.
	BaseEnd *Commit `json:"baseEnd,omitempty"`
	// Reused are GTIDs that may name different transactions on different instances. Earlier versions leave it out.
	Reused gtid.Set `json:"reused,omitzero"`
	// Origins are those of the writer's server. A writer lasts for one epoch at most. They may be absent, as in Manifest.
	Origins *protocol.Origins `json:"origins,omitempty"`
	// Final is set if the primary has shut down with everything archived, so that no chunk follows.
	Final bool `json:"final,omitempty"`
	// Stopped is set if the primary has shut down, whether or not everything is known to be archived.
	Stopped bool `json:"stopped,omitempty"`
	// Heartbeat is the longest time between two writes of this writer, if that is less than IndexEvery.
	Heartbeat time.Duration `json:"heartbeat,omitempty"`

	// From is when this history began; zero for the archive's first. Earlier are those before it, newest first.
	From    time.Time `json:"from,omitzero"`
	Earlier []Index   `json:"earlier,omitempty"`
	// Judged is a time up to which base backups were compared with this history. Earlier versions leave it out.
	// Apart are the IDs of those that hold other transactions under its GTIDs.
	Judged time.Time `json:"judged,omitzero"`
	Apart  []string  `json:"apart,omitempty"`
	// HadBase is set once an archiver has seen a base backup, whose transactions it then did not upload.
	HadBase bool `json:"hadBase,omitempty"`

	// Unverified is set if the reader lacks the keys that authenticate the index.
	Unverified bool `json:"-"`
	// closed is set on an entry of Earlier that a Catalog presents as its index.
	closed bool
	// partialSize counts the bytes of the unfinished transaction that begins with chunk Next.
	partialSize int64
}

// Group is what the index records of a replication group.
type Group struct {
	// Name is the source of the group's GTIDs.
	Name string `json:"name"`
	// Recoveries are those whose lost transactions are no longer in the index. The list only grows, unlike the Cluster's.
	Recoveries []GroupRecovery `json:"recoveries,omitempty"`
}

// GroupRecovery is a restart of the group from Kept. The group has since given the GTIDs beyond it to other transactions.
type GroupRecovery struct {
	At   time.Time `json:"at"`
	Kept gtid.Set  `json:"kept"`
}

// Expired is expired.json: what retention has given up. Plans and the archiver treat it as gone; it is deleted after a
// grace period, so that running recoveries can finish.
type Expired struct {
	Format int `json:"format"`
	// GTIDs are the transactions that precede the recovery window and are never archived again.
	GTIDs gtid.Set `json:"gtids,omitzero"`
	// History is the Index.From of the history that GTIDs belong to.
	History time.Time `json:"history,omitzero"`
	// Bases and Spans stay listed until they are deleted and, for a span, gone from the index.
	Bases []ExpiredBase `json:"bases,omitempty"`
	Spans []ExpiredSpan `json:"spans,omitempty"`
}

// ExpiredBase is a base backup and when it expired.
type ExpiredBase struct {
	ID string `json:"id"`
	// At advances while a differential backup needs this one.
	At time.Time `json:"at"`
	// Deleted is set if the user has deleted the backup. It is then the base of no further differential backup.
	Deleted bool `json:"deleted,omitempty"`
}

// ExpiredSpan is a range of chunks and when it expired.
type ExpiredSpan struct {
	Writer Writer    `json:"writer"`
	First  int64     `json:"first"`
	Last   int64     `json:"last"`
	At     time.Time `json:"at"`
}

// Transaction is what planning needs to know of one archived transaction.
type Transaction struct {
	// GTID is named as in the chunk's header.
	GTID gtid.Set
	// Logged is the GTID in its event. For a transaction that spans chunks, it is Chunk.Position.
	Logged gtid.Set
	Commit time.Time
	// Earliest is set if the commit time is only known to lie between it and Commit.
	Earliest time.Time
}
