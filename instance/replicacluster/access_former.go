package replicacluster

import (
	"slices"

	"cnmsql.co/operator/internal/protocol"
)

// maxFormer is how many former passwords are kept.
const maxFormer = 3

// stored is the content of accessFile.
type stored struct {
	protocol.SourceAccess
	// Former are earlier passwords of the same account at the same address, the newest first.
	Former []formerPassword `json:"former,omitempty"`
}

type formerPassword struct {
	Version  protocol.SourceAccessVersion `json:"version"`
	Password string                       `json:"password"`
}

// replacedBy returns what to store when the operator sends a.
func (s stored) replacedBy(a protocol.SourceAccess) stored {
	if s.Version == "" || a.Host != s.Host || a.Port != s.Port || a.User != s.User {
		return stored{SourceAccess: a}
	}
	former := slices.Concat([]formerPassword{{s.Version, s.Password}}, s.Former)
	former = slices.DeleteFunc(former, func(f formerPassword) bool { return f.Password == a.Password })
	return stored{a, former[:min(len(former), maxFormer)]}
}

func (s stored) alternatives() (list []protocol.SourceAccess) {
	for _, f := range s.Former {
		a := s.SourceAccess
		a.Version, a.Password = a.Version+"/"+f.Version, f.Password
		list = append(list, a)
	}
	return list
}

// Alternatives returns the present access with each former password, under versions of their own.
func (s *AccessStore) Alternatives() []protocol.SourceAccess { return s.access.Load().alternatives() }

// Use makes Current return one of Alternatives, until UseLatest or until the operator sends another access.
func (s *AccessStore) Use(a protocol.SourceAccess) {
	s.chosen.Store(&a)
	s.o.Log.Info("the read-only source rejects the new password; using the former one", "source", a.Name)
	s.o.Changed()
}

// UseLatest undoes Use.
func (s *AccessStore) UseLatest() {
	if s.chosen.Swap(nil) != nil {
		s.o.Changed()
	}
}

func (s *AccessStore) inUse() protocol.SourceAccess {
	all := s.access.Load()
	if a := s.chosen.Load(); a != nil && slices.Contains(all.alternatives(), *a) {
		return *a
	}
	return all.SourceAccess
}
