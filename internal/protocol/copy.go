package protocol

// PathCopy answers GET with a physical copy of a MariaDB server in the xbstream format, for the instances in
// status.instanceNames, and for the replication certificate together with the replication password in HTTP basic
// authentication. It answers 409 for another series and 429 while another copy is in progress.
const PathCopy = "/v1/copy"

// The parts of a request for PathCopy and of its response.
const (
	// CopySeries is the query parameter with the caller's series, such as 11.8.
	CopySeries = "series"
	// CopySize is the header with the estimated number of bytes.
	CopySize = "Cnmsql-Copy-Size"
	// CopyStatus is the trailer that is CopyOK, or else the quoted error with the exit status of mariadb-backup.
	CopyStatus = "Cnmsql-Copy-Status"
	CopyOK     = "0"
	// CopySHA256 is the trailer with the checksum of the body, in hexadecimal.
	CopySHA256 = "Cnmsql-Copy-Sha256"
	// CopyTimeline is the optional trailer with the last entries of the timeline that the donor followed when the copy
	// ended, as JSON.
	CopyTimeline = "Cnmsql-Copy-Timeline"
)
