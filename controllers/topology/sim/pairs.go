package sim

import (
	"iter"
	"slices"
	"time"
)

// pairBegins is the time of a pair's first fault. The Cluster is idle by then.
const pairBegins = 1500 * time.Millisecond

// Offsets of a pair's second fault. The steps of a change of primary take less than 200 ms here, and get a fine grid. A
// planned change gets it for longer, until its labels have moved.
// The remaining offsets are one point within each shipped period.
var (
	closely = grid(0, 200*time.Millisecond, 8*time.Millisecond)
	planned = slices.Concat(closely, grid(300*time.Millisecond, 450*time.Millisecond, 24*time.Millisecond))
	widely  = []time.Duration{500 * time.Millisecond, 2 * time.Second, 5500 * time.Millisecond, 9 * time.Second, 12 * time.Second, 16 * time.Second, 21 * time.Second}
	lengths = []time.Duration{700 * time.Millisecond, 25 * time.Second}
)

func grid(from, to, step time.Duration) []time.Duration {
	var out []time.Duration
	for at := from; at <= to; at += step {
		out = append(out, at)
	}
	return out
}

// Pairs yields every pair of fault kinds, on every choice of two out of three instances, each short and long. The
// second fault starts at every point of a time grid after the first. The grid is finer after a fault that starts a
// change of primary.
func Pairs() iter.Seq[Plan] {
	return func(yield func(Plan) bool) {
		for _, first := range firsts() {
			for second := range seconds(first) {
				p := Plan{Config: Config{Instances: 3, SemiSync: 1, Rewind: true}, Seed: 1, Faults: []Fault{first, second}}
				if !yield(p) {
					return
				}
			}
		}
	}
}

// firsts returns all first faults. The two replicas are interchangeable until then.
func firsts() []Fault {
	var out []Fault
	for _, kind := range Kinds {
		for a := range 2 {
			for _, length := range lengths {
				out = append(out, Fault{Kind: kind, A: a, B: a + 1, At: pairBegins, For: length})
			}
		}
	}
	return out
}

func seconds(first Fault) iter.Seq[Fault] {
	return func(yield func(Fault) bool) {
		offsets := slices.Concat(changesPrimary(first), widely)
		for _, kind := range Kinds {
			for a := range 3 {
				for _, length := range lengths {
					for _, offset := range offsets {
						if !yield(Fault{Kind: kind, A: a, B: (a + 1) % 3, At: first.At + offset, For: length}) {
							return
						}
					}
				}
			}
		}
	}
}

// changesPrimary returns the offsets that cover the change of primary after a fault; nil if none follows at once.
func changesPrimary(f Fault) []time.Duration {
	switch {
	case f.Kind == AskSwitchover && f.A == 1:
		return planned
	case f.A == 0 && slices.Contains([]FaultKind{KillServer, KillContainer, DeletePod}, f.Kind):
		return closely
	}
	return nil
}
