package recoverymodel

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"filippo.io/age"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// check and must are for errors of the model itself.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// A host has what is too expensive to create for each history.
type host struct {
	root        string
	directories map[string]*directory
	identities  []string
	codecs      map[string]*store.Codec
}

func (h *host) directory(name string) *directory {
	if h.directories[name] == nil {
		h.directories[name] = &directory{path: filepath.Join(h.root, name)}
		check(os.Mkdir(h.directories[name].path, 0o700))
	}
	return h.directories[name]
}

func (h *host) identity(n int) string {
	for len(h.identities) <= n {
		h.identities = append(h.identities, must(age.GenerateX25519Identity()).String())
	}
	return h.identities[n]
}

func (h *host) codec(key string) *store.Codec {
	if h.codecs[key] == nil {
		h.codecs[key] = must(store.NewCodec(key))
	}
	return h.codecs[key]
}

// A world is one history: a production Cluster, its store and the oracle.
type world struct {
	*host
	oracle
	ctx     context.Context
	random  *rand.Rand
	mariadb bool
	dialect *flavor.Dialect
	start   time.Time
	counter int
	// trace is nil unless the history is run to be printed.
	trace *strings.Builder

	production *cluster
	bucket     *storetest.Memory
	link       *link
	// key is the Secret's encryptionKey. keys counts the identities that it has ever had.
	key  string
	keys int
	// backups are production's completed ones.
	backups []*backup
	// longTerm is production's longTermRetention; it may be nil.
	longTerm map[protocol.Tier]int
	// snapshots are the backups whose VolumeSnapshots exist.
	snapshots []*backup
	// staleUntil is when the status must have noticed the last lost object.
	staleUntil time.Time
	// sessionLead is how far a session's time was ahead. A MariaDB archiver that was not watching has to believe it.
	sessionLead time.Duration
	// rehearsed and damaged are set once a request without an archiveID may be refused as ambiguous.
	rehearsed, damaged bool
	// withoutOrigins leaves the binary log as the only evidence of a reused GTID.
	withoutOrigins bool
}

// A violation ends a history, as a panic.
type violation struct {
	code    code
	message string
}

func (w *world) violate(c code, format string, args ...any) {
	panic(violation{c, fmt.Sprintf(format, args...)})
}

func (w *world) logf(format string, args ...any) {
	if w.trace == nil {
		return
	}
	for i, arg := range args {
		if t, is := arg.(time.Time); is {
			args[i] = w.clock(t)
		}
	}
	fmt.Fprintf(w.trace, "%14s  %s\n", w.clock(time.Now()), strings.ReplaceAll(fmt.Sprintf(format, args...), "-0000-0000-0000-000000000000", ""))
}

func (w *world) clock(t time.Time) string { return t.Sub(w.start).String() }

// next returns a number that the history has not used.
func (w *world) next() int {
	w.counter++
	return w.counter
}

func (w *world) chance(percent int) bool { return w.random.IntN(100) < percent }

func pick[T any](w *world, among ...T) T { return among[w.random.IntN(len(among))] }

func (w *world) software(r release) format.Server {
	if w.mariadb {
		return format.Server{Flavor: string(flavor.MariaDB), Version: fmt.Sprintf("%s.%d-MariaDB", []string{"10.11", "11.8"}[r.series], 10+r.patch)}
	}
	return format.Server{Flavor: string(flavor.MySQL), Version: fmt.Sprintf("%s.%d", []string{"8.4", "9.7"}[r.series], r.patch)}
}
