package samesession

import (
	"math/rand/v2"
	"slices"
	"strings"
)

// pace is when a session is moved.
type pace uint8

const (
	everyBoundary pace = iota
	// someBoundaries lets state build up.
	someBoundaries
	// racing sends each command without waiting for the move.
	racing
)

type session struct {
	index    int
	who      identity
	pace     pace
	features []string
	script   script
	// promised must move, and must not be closed.
	promised bool
	// plain has one variant and no unusual login, so only the commands that are marked may fail.
	plain bool
	rand  *rand.Rand
}

func featuresOf(mysql bool) []feature {
	return slices.DeleteFunc(slices.Clone(features), func(f feature) bool { return f.traits&onlyMariaDB != 0 && mysql })
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// generate takes the features in turn. It runs each variant alone once, and then interleaves it with others.
func generate(all []feature, seed uint64, index int) session {
	r := rand.New(rand.NewPCG(seed, uint64(index)))
	s := session{index: index, rand: r, who: identity{user: "app", password: password, schema: "$a"}}
	for _, c := range []uint64{capDeprecateEOF, capSessionTrack, capTLS, capFoundRows, capAttributes, capLongAuth, capInteractive, capIgnoreSpace, capExtendedTypes, capUnsupported} {
		s.who.wanted |= pick(r, 0, c)
	}
	first, round := all[index%len(all)], index/len(all)
	chosen := []feature{first}
	if s.plain = round < len(first.variants); !s.plain {
		s.pace = pick(r, everyBoundary, everyBoundary, someBoundaries, racing)
		s.who.collation = pick[byte](r, 45, 8, 33, 224, 255)
		s.who.plugin = pick(r, "", "mysql_native_password", "caching_sha2_password")
		s.who.user = pick(r, "app", "app", "other")
		if first.traits&rare != 0 && r.IntN(20) > 0 {
			chosen = nil
		}
		for n := pick(r, 2, 2, 2, 3); len(chosen) < n; {
			if f := pick(r, all...); f.traits&rare == 0 && (f.traits&mayClose == 0 || r.IntN(8) == 0) {
				chosen = append(chosen, f)
			}
		}
	}
	var threads []script
	var traits trait
	prepares := false
	for i, f := range chosen {
		variant := pick(r, f.variants...)
		if s.plain {
			variant = f.variants[(uint64(round)+seed-1)%uint64(len(f.variants))]
		}
		threads = append(threads, variant.with(func(m *command) {
			m.slot += 2 * i
			prepares = prepares || m.code == comPrepare
		}))
		traits |= f.traits
		s.features = append(s.features, f.name)
	}
	s.script = interleave(r, threads)
	s.promised = traits&mayClose == 0 && (s.plain || !prepares || traits&reinterprets == 0)
	return s
}

func interleave(r *rand.Rand, threads []script) (out script) {
	for len(threads) > 0 {
		i := r.IntN(len(threads))
		out = append(out, threads[i][0])
		if threads[i] = threads[i][1:]; len(threads[i]) == 0 {
			threads = slices.Delete(threads, i, i+1)
		}
	}
	return out
}

// in returns the session with a worker's schemas.
func (s session) in(names *strings.Replacer) session {
	s.who.schema = names.Replace(s.who.schema)
	s.script = s.script.with(func(m *command) { m.body, m.who.schema = names.Replace(m.body), names.Replace(m.who.schema) })
	return s
}
