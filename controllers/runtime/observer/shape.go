package observer

import (
	"crypto/sha256"
	"encoding/json"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// shape is a hash of the parts of a report whose change needs a reconcile.
type shape [sha256.Size]byte

// shapeOf leaves out what changes with time or with each transaction.
func shapeOf(r *protocol.Report) shape {
	s := *r
	s.Sequence, s.ReadAt = 0, time.Time{}
	s.Role.Doing, s.Role.IntentAgeMillis = "", 0
	s.Lease.RenewedAgoMillis, s.Lease.LongestGrantGapMillis, s.Preflight = 0, 0, nil
	if s.Provision != nil {
		p := *s.Provision
		p.Percent, p.SecondsLeft = p.Percent/10*10, 0
		if q := p.Recovery; q != nil {
			p.Recovery = &protocol.Progress{Step: q.Step, Percent: q.Percent / 10 * 10}
		}
		s.Provision = &p
	}
	s.Archive = s.Archive.Coarse()
	s.MySQL = s.MySQL.Coarse()
	s.Volumes, s.Binlogs = protocol.CoarseVolumes(s.Volumes), nil
	s.Heartbeat = s.Heartbeat.Coarse()
	s.PrimaryContact = s.PrimaryContact.Coarse()
	s.Following = coarseFollowing(s.Following)
	raw, err := json.Marshal(struct {
		protocol.Report
		CommitsWait, AcksMissing bool
	}{s, r.CommitsWait(), r.AcksMissing()})
	if err != nil {
		// A report always encodes. A zero shape would cause one reconcile.
		return shape{}
	}
	return sha256.Sum256(raw)
}

// coarseFollowing leaves out positions, ages and messages, which change with the source's transactions.
func coarseFollowing(f *protocol.Following) *protocol.Following {
	if f == nil {
		return nil
	}
	out := &protocol.Following{Streaming: f.Streaming, Completed: f.Completed, LeftOut: f.LeftOut}
	if f.Source != nil {
		source := *f.Source
		source.Executed = gtid.Set{}
		out.Source = &source
	}
	for _, problem := range f.Problems {
		out.Problems = append(out.Problems, protocol.SourceProblem{Reason: problem.Reason})
	}
	return out
}
