// Package top is the model and the view of kubectl cnmsql top. They are pure: a Model turns events into a Report, and
// a Screen turns a Report and keys into text. All text from a server is escaped here, because frames bypass the plugin's
// output filter.
// The files live*.go read the instances and drive the terminal.
package top

import (
	"cmp"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Event is a Topology, a Reading or a Tick.
type Event interface{ apply(*Model) }

// Topology is what the Cluster's status reports.
type Topology struct {
	Namespace, Cluster, Phase, Primary string
	Flavor                             flavor.Flavor
	Instances, Diverged                []string
	Lag                                map[string]time.Duration
	// Failure is why the Cluster could not be read again.
	Failure string
}

// Source is a way to read an instance.
type Source int

// The sources. Each needs its own permission, and either has the counters.
const (
	SQL Source = iota
	Metrics
)

// Reading is the result of one attempt to read an instance.
type Reading struct {
	Instance   string
	Source     Source
	Sample     activity.Sample
	LagSeconds *float64
	Backlog    *float64
	Problem    *Problem
}

// Tick adds the current figures to the history.
type Tick struct{}

// historyLength is the number of ticks that are kept.
const historyLength = 60

// Model accumulates events. The zero value is ready for use.
type Model struct {
	topology  Topology
	instances map[string]*instanceState
}

type instanceState struct {
	sql, metrics sourceState
	history      []Figures
	recent       window
}

// sourceState has the latest reading only, so a failure never leaves old sessions on the screen.
type sourceState struct {
	Reading
	commitRate *float64
}

func (s sourceState) hasCounters() bool { return !s.Sample.Counters.At.IsZero() }

// Apply updates the model.
func (m *Model) Apply(e Event) { e.apply(m) }

func (t Topology) apply(m *Model) {
	kept := map[string]*instanceState{}
	for _, name := range t.Instances {
		kept[name] = cmp.Or(m.instances[name], &instanceState{})
	}
	m.topology, m.instances = t, kept
}

func (r Reading) apply(m *Model) {
	i := m.instances[r.Instance]
	if i == nil {
		return
	}
	state := &i.metrics
	if r.Source == SQL {
		state, i.recent = &i.sql, i.recent.with(r.Sample)
	}
	next, before, now := sourceState{Reading: r}, state.Sample.Counters, r.Sample.Counters
	if state.hasCounters() && now.At.After(before.At) && now.Commits >= before.Commits {
		next.commitRate = new(float64(now.Commits-before.Commits) / now.At.Sub(before.At).Seconds())
	}
	*state = next
}

func (Tick) apply(m *Model) {
	for name, i := range m.instances {
		i.history = append(slices.Clone(i.history[max(0, len(i.history)+1-historyLength):]), m.figures(name))
	}
}

func (m *Model) figures(name string) Figures {
	i := m.instances[name]
	f := Figures{LagSeconds: i.metrics.LagSeconds, Backlog: i.metrics.Backlog, CommitsPerSecond: cmp.Or(i.sql.commitRate, i.metrics.commitRate)}
	if lag, known := m.topology.Lag[name]; known && i.metrics.Problem.Is(Forbidden) && name != m.topology.Primary {
		f.LagSeconds = new(lag.Seconds())
	}
	for _, s := range []sourceState{i.metrics, i.sql} {
		if c := s.Sample.Counters; s.hasCounters() {
			f.Connections, f.MaxConnections, f.Running = c.Connections, c.MaxConnections, c.Running
		}
	}
	return f
}
