package protocol

// Schemas is what a primary has found by comparing its databases, tables, stored programs and accounts with those of its
// replicas. Equal GTID sets do not show such a difference.
type Schemas struct {
	// Differences has an entry for each replica that is known to differ.
	Differences []SchemaDifference `json:"differences,omitempty"`
	// Unlogged is true for an hour after a client of this server has turned sql_log_bin off.
	Unlogged bool `json:"unlogged,omitempty"`
	// EverUnlogged is true on a replica if a client has done that at any time on its volume.
	EverUnlogged bool `json:"everUnlogged,omitempty"`
}

// SchemaDifference is how a replica differs from the primary after the same transactions.
type SchemaDifference struct {
	Instance string `json:"instance"`
	// Missing are only on the primary, Extra only on the replica, and Changed have other columns or indexes. Each is a
	// shortened list for a message, or empty.
	Missing string `json:"missing,omitempty"`
	Extra   string `json:"extra,omitempty"`
	Changed string `json:"changed,omitempty"`
	// LossID identifies the set of missing databases and tables. It is empty if there are none.
	LossID string `json:"lossID,omitempty"`
}

// DifferenceOf returns how a replica differs from the sender. It is zero if no difference is known.
func (r *Report) DifferenceOf(replica string) SchemaDifference {
	if r != nil && r.Schemas != nil {
		for _, d := range r.Schemas.Differences {
			if d.Instance == replica {
				return d
			}
		}
	}
	return SchemaDifference{}
}
