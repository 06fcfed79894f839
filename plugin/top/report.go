package top

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Report is a Cluster's activity. Its JSON is the output of top.
type Report struct {
	Namespace string     `json:"namespace"`
	Cluster   string     `json:"cluster"`
	Phase     string     `json:"phase"`
	Instances []Instance `json:"instances"`
	Notes     []string   `json:"notes,omitempty"`

	flavor flavor.Flavor
}

// Instance is one server's activity.
type Instance struct {
	Name string `json:"name"`
	Role string `json:"role"`
	Figures
	Problem *Problem `json:"problem,omitempty"`
	// SessionsRead distinguishes empty lists from unknown ones.
	SessionsRead bool               `json:"sessionsRead"`
	Sessions     []activity.Session `json:"sessions,omitempty"`
	Waits        []activity.Wait    `json:"waits,omitempty"`
	Statements   []Statement        `json:"statements,omitempty"`

	history []Figures
}

// Figures are nil or 0 while they are unknown.
type Figures struct {
	CommitsPerSecond *float64 `json:"commitsPerSecond,omitempty"`
	LagSeconds       *float64 `json:"lagSeconds,omitempty"`
	Connections      int64    `json:"connections,omitempty"`
	MaxConnections   int64    `json:"maxConnections,omitempty"`
	Running          int64    `json:"running,omitempty"`
	// Backlog counts the transactions that a group member has yet to apply. Its lag is not measured.
	Backlog *float64 `json:"backlog,omitempty"`
}

// Reason classifies a Problem.
type Reason string

// The reasons. Forbidden becomes a note, since it is no fault of the instance.
const (
	NoAnswer           Reason = "NoAnswer"
	TooManyConnections Reason = "TooManyConnections"
	Unavailable        Reason = "Unavailable"
	Forbidden          Reason = "Forbidden"
)

// Problem is why an instance cannot be read, or refuses clients.
type Problem struct {
	Reason  Reason `json:"reason"`
	Message string `json:"message"`
}

// Is reports whether there is a problem with this reason.
func (p *Problem) Is(r Reason) bool { return p != nil && p.Reason == r }

// Report returns the current state. Later events do not change it.
func (m *Model) Report() Report {
	t := m.topology
	r := Report{Namespace: t.Namespace, Cluster: t.Cluster, Phase: t.Phase, Instances: []Instance{}, flavor: t.Flavor}
	if t.Failure != "" {
		r.Notes = append(r.Notes, "roles may be outdated: "+t.Failure)
	}
	for _, name := range t.Instances {
		state := m.instances[name]
		i := Instance{
			Name: name, Role: api.RoleReplica, Figures: m.figures(name), Problem: state.problem(), SessionsRead: state.sql.hasCounters(),
			Sessions: state.sql.Sample.Sessions, Waits: state.sql.Sample.Waits, Statements: state.recent.heaviest, history: state.history,
		}
		switch t.Primary {
		case "":
			i.Role = "none"
		case name:
			i.Role = api.RolePrimary
		}
		r.Instances = append(r.Instances, i)
		if slices.Contains(t.Diverged, name) {
			r.Notes = append(r.Notes, name+" has diverged, and may disconnect clients: see kubectl cnmsql errant")
		}
		for _, note := range state.notes(name) {
			if !slices.Contains(r.Notes, note) {
				r.Notes = append(r.Notes, note)
			}
		}
	}
	return r
}

func (i *instanceState) problem() *Problem {
	s := i.sql
	if s.Problem.Is(Forbidden) {
		s = i.metrics
	}
	switch c := s.Sample.Counters; {
	case s.Problem.Is(Forbidden):
		return nil
	case c.Full():
		return &Problem{TooManyConnections, fmt.Sprintf("no free connection: max_connections is %d", c.MaxConnections)}
	}
	return s.Problem
}

func (i *instanceState) notes(name string) (notes []string) {
	if i.sql.Problem.Is(Forbidden) {
		notes = append(notes, "sessions, locks and statements need permission to create pods/exec")
	}
	if p := i.metrics.Problem; p.Is(Forbidden) {
		notes = append(notes, "lag is from the Cluster's status: "+p.Message)
	} else if p != nil && i.problem() == nil {
		notes = append(notes, name+": no metrics: "+p.Message)
	}
	for _, note := range i.sql.Sample.Notes {
		notes = append(notes, name+": "+note)
	}
	return notes
}
