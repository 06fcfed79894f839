package report

import (
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// addFollowing adds the role of a read-only primary. The role loop may be busy when the lease ends or the server stops,
// so the last decision counts only while both last. The caller holds the lock.
func (r *Reporter) addFollowing(out *protocol.Report) {
	if !r.decision.ReadOnlyPrimary || !out.Lease.Held || out.MySQL == nil {
		return
	}
	out.Role.ReadOnlyPrimary = true
	if r.decision.Following == nil {
		return
	}
	f := *r.decision.Following
	if f.Source != nil {
		f.SourceAgeMillis += (r.o.Clock.Now() - r.decidedAt).Milliseconds()
	}
	out.Following = &f
}

// steadyFollowing removes the values that change on an idle source.
func steadyFollowing(f *protocol.Following) *protocol.Following {
	if f == nil {
		return nil
	}
	out := *f
	out.SourceAgeMillis, out.LagMillis = 0, nil
	return &out
}

// coarseFollowing removes the values that change with each transaction. Messages include such counts.
func coarseFollowing(f *protocol.Following) *protocol.Following {
	if f == nil {
		return nil
	}
	out := *f
	if f.Source != nil {
		source := *f.Source
		source.Executed = gtid.Set{}
		out.Source = &source
	}
	out.Problems = nil
	for _, p := range f.Problems {
		out.Problems = append(out.Problems, protocol.SourceProblem{Reason: p.Reason})
	}
	return &out
}
