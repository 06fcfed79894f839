package mycnf

// Mode is a kind of replication, with the names of spec.replication.mode. The zero value means Async.
type Mode string

// The modes.
const (
	// Async is asynchronous replication, with or without semi-sync.
	Async Mode = "async"
	// GroupReplication is MySQL Group Replication with a single primary.
	GroupReplication Mode = "groupReplication"
)

// modeSections has the option section of each supported mode.
var modeSections = map[Mode]func(Input) section{"": Input.asyncSection, Async: Input.asyncSection, GroupReplication: Input.groupSection}

func (in Input) asyncSection() section {
	return section{"Semi-synchronous replication. Both sides are switched on at run time, according to the role.", in.semiSync()}
}
