package groupsim

import (
	"fmt"
	"slices"
	"sync"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// transaction identifies one write. Its GTID does not: a group that restarts from an earlier state reuses GTIDs.
type transaction int

// maxLog bounds the transactions of one run.
const maxLog = 2048

// prefixes has the GTID set of the group's first n transactions at index n.
var prefixes = sync.OnceValue(func() []gtid.Set {
	all := make([]gtid.Set, maxLog+1)
	for n := 1; n <= maxLog; n++ {
		all[n] = gtidRange(groupName, 1, n)
	}
	return all
})

func gtidRange(source string, first, last int) gtid.Set {
	set, err := gtid.Parse(fmt.Sprintf("%s:%d-%d", source, first, last))
	if err != nil {
		panic(err)
	}
	return set
}

// volume is the disk of an instance.
type volume struct {
	owner *instance
	// serverUUID is empty until the data directory is complete.
	serverUUID string
	// log has the transaction with the GTID <group>:n at index n-1. The first applied ones are executed; the others are
	// only in the relay log.
	log     []transaction
	applied int
	// local are the transactions written outside a group: the initial ones, and errant ones.
	local gtid.Set
	// attempt is the last bootstrap attempt that the manager recorded, and ran are those that started a group.
	attempt string
	ran     []string
	// history is the record of the recoveries; nil for none.
	history *protocol.GroupHistory
	// givenUp is set if a fault destroyed the volume, or the user agreed to continue without it.
	givenUp bool
}

func (i *instance) newVolume() {
	i.volume = &volume{owner: i}
	i.w.ledger.volumes = append(i.w.ledger.volumes, i.volume)
}

func (v *volume) complete() bool { return v != nil && v.serverUUID != "" }

func (v *volume) executed() gtid.Set { return v.local.Union(prefixes()[v.applied]) }

func (v *volume) held() gtid.Set { return v.local.Union(prefixes()[len(v.log)]) }

// fill completes the data directory with a copy of another, or with a new database if from is nil.
func (v *volume) fill(from *volume) {
	w := v.owner.w
	// The random part decides elections.
	v.serverUUID = fmt.Sprintf("%08x-0000-4000-8000-%012x", w.rng.Uint32(), w.next())
	if from == nil {
		v.local = gtidRange(v.serverUUID, 1, 3)
		return
	}
	v.log, v.applied, v.local = slices.Clone(from.log[:from.applied]), from.applied, from.local
}

// loseRelayLog drops the end of the relay log, which is not synced to disk.
func (v *volume) loseRelayLog() {
	v.log = slices.Clip(v.log[:v.applied+v.owner.w.rng.IntN(len(v.log)-v.applied+1)])
}

// within reports whether a history has every transaction of the volume, under the same GTID.
func (v *volume) within(log []transaction, local gtid.Set) bool {
	return len(v.log) <= len(log) && slices.Equal(v.log, log[:len(v.log)]) && local.Contains(v.local)
}
