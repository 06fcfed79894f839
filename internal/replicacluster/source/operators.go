package source

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

const (
	// longestStep is the most that the time between two reads adds to how long read_only has lasted. An outage shows nothing about read_only.
	longestStep = 2 * time.Second

	bitpokeRemedy = "clears read_only every 5 s, unless you set spec.readOnly to true in its MysqlCluster"
)

// operatorProblems warns of another operator that would undo read_only.
func operatorProblems(f facts) problems {
	if f.hosted.provider != hosted.Bitpoke || managed(f.variables) {
		return nil
	}
	return warn(api.ReasonSourceSettings, "The source belongs to %s, which %s. Stop the writes in that way. "+
		"Its schema sys_operator is copied; drop it once the Cluster accepts writes.", hosted.Bitpoke, bitpokeRemedy)
}

// clonedOperatorAccounts warns that a clone, unlike a dump, keeps another operator's accounts.
func clonedOperatorAccounts(f facts, want Requirements) problems {
	if f.hosted.provider != hosted.Bitpoke || want.Seed != api.SeedClone {
		return nil
	}
	return warnOf(f.hosted.names(hosted.Service, func(login) bool { return true }),
		"A clone copies these accounts: %s. They belong to %s, and some have SUPER. Drop them after the promotion, or %s.", hosted.Bitpoke, useDump)
}

// readOnlyHistory follows a source's read_only across reads, to find out whether it lasts.
type readOnlyHistory struct {
	// bitpoke and cleared are the grounds for doubt: that operator runs the source, or read_only was seen to end.
	bitpoke, cleared bool
	// known is false before the first read. on and at describe the last one.
	known, on bool
	at        time.Duration
	// lasted is for how long every read has found it on.
	lasted time.Duration
}

func (h *readOnlyHistory) add(on bool, now time.Duration) {
	switch {
	case h.on && on:
		h.lasted += min(now-h.at, longestStep)
	case h.on:
		h.cleared, h.lasted = true, 0
	}
	h.known, h.on, h.at = true, on, now
}

// advice returns what a writable source needs besides SET GLOBAL, or nil.
func (h *readOnlyHistory) advice() *protocol.SourceProblem {
	switch {
	case h.on:
	case h.bitpoke:
		return new(problem(api.ReasonSourceWritable, "%s %s", hosted.Bitpoke, bitpokeRemedy))
	case h.cleared:
		return new(problem(api.ReasonSourceWritable, "read_only was on and did not last, so first stop any operator or failover tool that clears it"))
	}
	return nil
}

// unproven returns an obstacle until a doubtful read_only has lasted.
func (h *readOnlyHistory) unproven() *protocol.SourceProblem {
	if doubtful := h.bitpoke || h.cleared; !doubtful || h.lasted >= hosted.ReadOnlyMustLast {
		return nil
	}
	return new(problem(api.ReasonSourceNotChecked, "the promotion waits until read_only has lasted %s, because an operator or a tool may clear it", hosted.ReadOnlyMustLast))
}
