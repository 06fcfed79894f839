package protocol

// Lapse describes commits that a MariaDB primary finished without an acknowledgement, as after KILL QUERY. Their clients
// may have seen them succeed. It ends when a replica acknowledges a later commit, or this server replicates from a
// primary that has them.
type Lapse struct {
	// Executed is the server's position after those commits. It may include later ones that were still waiting, and is
	// empty if it could not be read.
	Executed string `json:"executed,omitempty"`
}
