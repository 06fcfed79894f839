package sim

import (
	"fmt"
	"math/bits"
	"strings"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// MaxInstances is the maximum number of instances in a world.
const MaxInstances = 5

// maxTxns is how many transactions a run can distinguish. Clients need about 50 minutes for that many, which is longer
// than all timeouts of a run together.
const maxTxns = 4096

// txn identifies a transaction by its content, not by its GTID. A server that lost the end of its binary log reuses
// GTIDs for other transactions.
type txn uint16

// content is a set of transactions by content.
type content [maxTxns / 64]uint64

func (c *content) add(t txn)      { c[t/64] |= 1 << (t % 64) }
func (c *content) has(t txn) bool { return c[t/64]&(1<<(t%64)) != 0 }

// minus returns the transactions that are in c and not in d.
func (c *content) minus(d *content) content {
	var out content
	for n := range c {
		out[n] = c[n] &^ d[n]
	}
	return out
}

// plus returns the union.
func (c content) plus(d content) content {
	for n := range c {
		c[n] |= d[n]
	}
	return c
}

func (c *content) empty() bool { return *c == content{} }

// list returns the transactions in ascending order.
func (c *content) list() []txn {
	var all []txn
	for n, word := range c {
		for ; word != 0; word &= word - 1 {
			all = append(all, txn(n*64+bits.TrailingZeros64(word))) // #nosec G115 -- below maxTxns
		}
	}
	return all
}

func (c *content) count() int {
	n := 0
	for _, b := range c {
		n += bits.OnesCount64(b)
	}
	return n
}

// numbers is a GTID set: the last sequence number of each server. A server sends its log in order, so there are no
// gaps. After the instances come a server outside the Cluster, and the new identities of rewound servers, and
// the servers of a replica cluster's source.
type numbers [sourceBase + MaxInstances]uint16

// sourceBase is the index of the source's first server.
const sourceBase = MaxInstances + 1 + spareUUIDs

// spareUUIDs is how many rewinds a run can have.
const spareUUIDs = 4

// foreign is the server whose transactions the user replays through the primary.
const foreign = MaxInstances

func (n numbers) union(m numbers) numbers {
	for i := range n {
		n[i] = max(n[i], m[i])
	}
	return n
}

func (n numbers) contains(m numbers) bool {
	for i := range n {
		if m[i] > n[i] {
			return false
		}
	}
	return true
}

// uuid is the server_uuid of an instance's server.
var uuid = [len(numbers{})]string{
	"aaaaaaaa-0000-4000-8000-000000000001",
	"aaaaaaaa-0000-4000-8000-000000000002",
	"aaaaaaaa-0000-4000-8000-000000000003",
	"aaaaaaaa-0000-4000-8000-000000000004",
	"aaaaaaaa-0000-4000-8000-000000000005",
	"ffffffff-0000-4000-8000-000000000006",
	"bbbbbbbb-0000-4000-8000-000000000001",
	"bbbbbbbb-0000-4000-8000-000000000002",
	"bbbbbbbb-0000-4000-8000-000000000003",
	"bbbbbbbb-0000-4000-8000-000000000004",
	"cccccccc-0000-4000-8000-000000000001",
	"cccccccc-0000-4000-8000-000000000002",
	"cccccccc-0000-4000-8000-000000000003",
	"cccccccc-0000-4000-8000-000000000004",
	"cccccccc-0000-4000-8000-000000000005",
}

// Sets converts numbers to GTID sets. It caches them, because a set is immutable. It is not safe for concurrent use.
type Sets struct {
	known     map[numbers]gtid.Set
	positions map[position]gtid.Set
}

func (s *Sets) of(n numbers) gtid.Set {
	if set, ok := s.known[n]; ok {
		return set
	}
	var parts []string
	for i, last := range n {
		if last > 0 {
			parts = append(parts, fmt.Sprintf("%s:1-%d", uuid[i], last))
		}
	}
	set, err := gtid.Parse(strings.Join(parts, ","))
	if err != nil {
		panic("a set of the model: " + err.Error())
	}
	if s.known == nil || len(s.known) > 20_000 {
		s.known = map[numbers]gtid.Set{}
	}
	s.known[n] = set
	return set
}
