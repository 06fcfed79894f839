package gtid

// Timeline is the history of a cluster's primaries, as far as it is needed to interpret the GTIDs that servers report.
// Code that compares servers reads GTIDs through it and then uses plain set arithmetic.
//
// A MySQL set names the source of every transaction and needs no history. The zero value is therefore the timeline of
// every MySQL cluster, and so far the only one.
type Timeline struct{}

// Parse reads GTID text from a Cluster's status, a lease or an annotation, and resolves it.
func (t Timeline) Parse(text string) (Set, error) {
	s, err := Parse(text)
	return t.Resolve(s), err
}

// Resolve returns a reported set as explicit intervals, on which Minus and Count are exact. A MySQL set already is.
func (Timeline) Resolve(s Set) Set { return s }

// BySource returns the transactions of a resolved set that originated on the server with this UUID.
func (Timeline) BySource(s Set, serverUUID string) Set { return s.BySource(serverUUID) }
