package protocol

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// The Secret <cluster>-store is mounted at StoreDir in every instance. Each key is one JSON document, so that a reader
// never sees half of a rotation.
const (
	StoreDir = "/etc/cnmsql/store"
	// ArchiveFile holds a Destination. It is absent or empty without spec.backup.
	ArchiveFile = "archive.json"
	// RecoveryFile holds a Recovery. It is absent or empty unless a recovery is pending or the Cluster follows an archive.
	RecoveryFile = "recovery.json"
	// VacancyFile holds a Vacancy. It is absent unless an archive of the Cluster's name would block its bootstrap.
	VacancyFile = "vacancy.json"
)

// Store is how to reach a backup store, with its secrets. Exactly one of S3, GCS, Azure, Server and Directory is set.
type Store struct {
	S3    *S3    `json:"s3,omitempty"`
	GCS   *GCS   `json:"gcs,omitempty"`
	Azure *Azure `json:"azure,omitempty"`
	// Server is a volume store, as instances reach it.
	Server *StoreServer `json:"server,omitempty"`
	// Directory is where a Job has mounted a volume store.
	Directory string `json:"directory,omitempty"`
	// Path is the user's prefix of all keys; it may be empty.
	Path string `json:"path,omitempty"`
	// EncryptionKey has age identities, one per line; empty for no encryption.
	EncryptionKey string `json:"encryptionKey,omitempty"`
}

// S3 is a bucket. See api.ObjectStore; all defaults are filled in, except that an empty Endpoint is Amazon S3.
type S3 struct {
	Endpoint             string `json:"endpoint,omitempty"`
	Bucket               string `json:"bucket"`
	Region               string `json:"region"`
	PathStyle            bool   `json:"pathStyle,omitempty"`
	SignatureV2          bool   `json:"signatureV2,omitempty"`
	ServerSideEncryption string `json:"serverSideEncryption,omitempty"`
	StorageClass         string `json:"storageClass,omitempty"`
	AccessKeyID          string `json:"accessKeyID,omitempty"`
	SecretAccessKey      string `json:"secretAccessKey,omitempty"`
	SessionToken         string `json:"sessionToken,omitempty"`
	IAMRole              bool   `json:"iamRole,omitempty"`
	CA                   string `json:"ca,omitempty"`
	InsecureSkipVerify   bool   `json:"insecureSkipVerify,omitempty"`
}

// The volume store server, "instance store", serves StoreVolumeDir on StorePort with the ca.crt, tls.crt and tls.key
// in StoreTLSDir. Jobs mount a volume store at StoreVolumeDir too.
const (
	StoreVolumeDir = "/var/lib/cnmsql-store"
	StoreTLSDir    = "/etc/cnmsql/store-tls"
	StorePort      = 8444
)

// StoreServer is the address of a volume store server and the client's identity, in PEM.
type StoreServer struct {
	// Address is host:port; the host is in the server's certificate.
	Address     string `json:"address"`
	CA          string `json:"ca"`
	Certificate string `json:"certificate"`
	Key         string `json:"key"`
}

// Destination is the archive of one Cluster in a store.
type Destination struct {
	Store     Store  `json:"store"`
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	// ArchiveID is the Cluster's UID. Parent is the archive that the Cluster was recovered from, if any.
	ArchiveID string `json:"archiveID"`
	Parent    string `json:"parent,omitempty"`
	// ParentEnd is the GTID set or position of Parent that the Cluster was recovered to.
	ParentEnd string `json:"parentEnd,omitempty"`
	// ParentBackup is the base backup that the recovery began with.
	ParentBackup string `json:"parentBackup,omitempty"`
	// Adopted is the archive of the Cluster whose volumes it took over, if any.
	Adopted string `json:"adopted,omitempty"`
	// AdoptedEarlier are the archives of the Clusters that had those volumes before, newest first.
	AdoptedEarlier []string `json:"adoptedEarlier,omitempty"`
	// Snapshots are the Cluster's VolumeSnapshots that exist. A base backup in any other cannot be restored.
	Snapshots SnapshotNames `json:"snapshots,omitempty"`
}

// StoreAccess is the result of an instance's last check of the Cluster's backup store.
type StoreAccess struct {
	// Failure is why this instance cannot list, read or write; nil if it can.
	Failure *Failure `json:"failure,omitempty"`
	// OldVersions is set if the bucket keeps deleted and overwritten objects for ever. It states the remedy.
	OldVersions string `json:"oldVersions,omitempty"`
	// OtherArchive is set if a Cluster with recoverIfExists started empty, and its store has another archive of its name.
	// It names that archive and the remedy.
	OtherArchive string `json:"otherArchive,omitempty"`
	// Expiry is set if a lifecycle rule of the bucket removes objects that a recovery may need. It states the remedy.
	Expiry string `json:"expiry,omitempty"`
}

// Recovery is a request to recover data.
type Recovery struct {
	Store Store `json:"store"`
	// Cluster is the source's name. ArchiveID and BackupID narrow the choice; either may be empty.
	Cluster   string `json:"cluster"`
	ArchiveID string `json:"archiveID,omitempty"`
	BackupID  string `json:"backupID,omitempty"`
	Target    Target `json:"target"`
	// Adopted are the archives of the Clusters whose volumes that of ArchiveID took over, newest first. They are used
	// until its own archive records them.
	Adopted []string `json:"adopted,omitempty"`
	// Snapshots are the source's VolumeSnapshots from which the recovering Cluster can create a volume.
	Snapshots SnapshotNames `json:"snapshots,omitempty"`
	// Successor is set for bootstrap.recoverIfExists. ArchiveID then includes the archives that descend from it.
	Successor *Successor `json:"successor,omitempty"`
	// Import is set if the request is for a logical backup. It then has no Target.
	Import *DatabaseSelection `json:"import,omitempty"`
	// Generation is the metadata.generation of the Cluster whose spec this request reflects. A manager does not act on
	// a request that is older than the spec it has seen.
	Generation int64 `json:"generation,omitempty"`
}

// Vacancy is a request to confirm that a new Cluster's own store has no archive of its name.
type Vacancy struct {
	Store Store `json:"store"`
	// Continues is set if the Cluster is recovered from such an archive. It then needs no check.
	Continues bool `json:"continues,omitempty"`
	// Generation is the metadata.generation of the Cluster whose spec this request reflects.
	Generation int64 `json:"generation"`
}

// Successor is a Cluster that takes the place of a lost one of its name, if there was one.
type Successor struct {
	Namespace string    `json:"namespace"`
	CreatedAt time.Time `json:"createdAt"`
}

// TargetKind is a way to say where a recovery stops.
type TargetKind string

// The kinds of target.
const (
	TargetLatest     TargetKind = "latest"
	TargetImmediate  TargetKind = "immediate"
	TargetTime       TargetKind = "time"
	TargetGTID       TargetKind = "gtid"
	TargetBeforeGTID TargetKind = "beforeGTID"
)

// Target is where a recovery stops.
type Target struct {
	Kind TargetKind `json:"kind"`
	// Time goes with TargetTime, GTIDs with TargetGTID and TargetBeforeGTID.
	Time  time.Time `json:"time,omitzero"`
	GTIDs gtid.Set  `json:"gtids,omitzero"`
}

// Recovered is the outcome of a recovery.
type Recovered struct {
	ArchiveID string   `json:"archiveID"`
	BackupID  string   `json:"backupID"`
	End       gtid.Set `json:"end"`
	// EndTime is the commit time of the last replayed transaction, else the time of the base backup.
	EndTime time.Time `json:"endTime"`
	// Automatic is set if the request had a Successor. Nothing else is set if the store had no archive, so that initdb ran.
	Automatic bool `json:"automatic,omitempty"`
	// Imported is set, and nothing else, if the data came from a logical backup.
	Imported *Imported `json:"imported,omitempty"`
	// Incomplete is set if tables may lack rows, because a backup does not copy their engine. Warning names them.
	Incomplete bool `json:"incomplete,omitempty"`
	// Warning lists what needs the user's attention, each with its remedy.
	Warning string `json:"warning,omitempty"`
}
