package unlogged

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// confirmations is how many comparisons in a row must show a difference if DDL ran during each. A table that is created
// and dropped all the time shows the same one by chance in at most one comparison of six.
const confirmations = 12

// telemetryAccount is created or dropped, unlogged, whenever Percona Server starts. It stays in the catalog, because an
// older manager on the primary would report it as missing.
const telemetryAccount Object = "account `percona.telemetry`@`localhost`"

// change is how an object differs on a replica.
type change uint8

const (
	same change = iota
	missing
	extra
	changed
)

// finding is a change, and the number of comparisons in a row that have shown it.
type finding struct {
	change change
	seen   int
}

// findings are the objects of one part that differ on one replica.
type findings map[Object]finding

func changeOf(o Object, primary, replica Catalog) change {
	want, wanted := primary[o]
	got, has := replica[o]
	switch {
	case wanted && !has:
		return missing
	case has && !wanted:
		return extra
	case want != got:
		return changed
	}
	return same
}

// next returns the findings after a replica's catalog was read between two listings of the primary.
func (f findings) next(first listing, replica Catalog, second listing) findings {
	weight := confirmations
	switch {
	case first.before.running || first.after.running || second.before.running || second.after.running:
		weight = 0
	case first.before.started != second.after.started:
		weight = 1
	}
	out := findings{}
	for _, c := range []Catalog{first.catalog, replica} {
		for o := range c {
			now := finding{changeOf(o, first.catalog, replica), weight}
			if now.change == same || o == telemetryAccount || changeOf(o, first.catalog, second.catalog) != same {
				continue
			}
			if f[o].change == now.change {
				now.seen = min(f[o].seen+weight, confirmations)
			}
			out[o] = now
		}
	}
	return out
}

// confirmed returns the objects with a change, sorted.
func (f findings) confirmed(c change) []Object {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(o Object) bool { return f[o] != finding{c, confirmations} })
}

// summarize returns a replica's entry in the report.
func summarize(instance string, names, definitions findings) (d protocol.SchemaDifference, differs bool) {
	lacks := names.confirmed(missing)
	d = protocol.SchemaDifference{
		Instance: instance, Missing: shortlist.Of(lacks), Extra: shortlist.Of(names.confirmed(extra)), Changed: shortlist.Of(definitions.confirmed(changed)),
	}
	if tables := slices.DeleteFunc(lacks, func(o Object) bool { return !o.holdsRows() }); len(tables) > 0 {
		d.LossID = fmt.Sprintf("%.4x", sha256.Sum256(fmt.Append(nil, tables)))
	}
	return d, d != protocol.SchemaDifference{Instance: instance}
}
